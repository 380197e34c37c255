using Crux.Monitoring.Alerts;
using Crux.Monitoring.Alerts.Rules;
using Crux.Scheduling;
using Crux.Services.Operator;

namespace Crux.Monitoring.Tests.Alerts;

/// <summary>Graces, retries, mutes and the ledger, on virtual time.</summary>
public sealed class AlertMachineTests
{
    private static readonly Signs Well = new(new PlacementState());

    private readonly Receiver _receiver = new() { Name = "phone", Reference = "1" };
    private readonly List<(int Second, AlertMessage Message)> _attempts = [];
    private readonly List<string> _texts = [];
    private AlertMachine _machine = new(new());
    private Delivery _answer = Delivery.Done;
    private int _second = 1_000;

    [Fact]
    public void What_ends_within_its_grace_is_not_told()
    {
        Run(9, Down("db1"));
        Run(40, Well);
        Run(590, Short("db1", it => it.Changing = it.Down = true));
        Run(100, Well);

        Assert.Empty(_attempts);
    }

    [Theory]
    [InlineData(true, "Over: n3 is lost.")]
    [InlineData(false, "Over: n3 is not back, but the scheduler no longer expects it.")]
    public void The_end_of_a_lost_node_says_whether_it_was_only_forgotten(bool isBack, string expected)
    {
        Run(60, Well with { OutOfView = ["n3"] });
        Run(100, Well with { IsMember = _ => isBack });

        Assert.StartsWith(expected, _texts[^1]);
    }

    [Fact]
    public void A_process_that_runs_for_a_moment_between_its_crashes_is_told_once()
    {
        for (var i = 0; i < 100; i++)
        {
            Run(4, Down("db1"));
            Run(8, Well);
        }

        Assert.Equal(["db1 is short. See 'crux why db1'."], _texts);
    }

    [Fact]
    public void A_problem_that_comes_every_two_minutes_stays_open_after_its_second_time()
    {
        for (var i = 0; i < 30; i++)
        {
            Run(20, Down("db1"));
            Run(100, Well);
        }
        Assert.Equal(3, _texts.Count);

        Run(600, Well);
        Assert.StartsWith("Over: ", _texts[3]);
    }

    [Fact]
    public void A_problem_that_came_back_and_has_healed_is_not_open_while_the_message_of_its_end_waits()
    {
        _receiver.Type = ReceiverType.Heartbeat;
        Run(20, Down("db1"));
        Run(100, Well);
        Run(100, Down("db1"));
        _attempts.Clear();
        Run(100, Well);

        Assert.Equal(2, _attempts.Count);
        Assert.Equal(0, Assert.Single(_machine.Ledger.Alerts.Values).EndedUnixMs);
    }

    [Fact]
    public void An_alert_ends_when_the_crashes_did_and_stays_listed_for_a_day_when_it_comes_back()
    {
        Run(20, Down("db1"));
        Run(30, Short("db1", it => it.Recovering = true));
        Run(20, Down("db1"));
        var servesSince = _second * 1_000L;
        Run(60, Short("db1", it => it.Recovering = true));
        Run(100, Well);
        Run(20, Down("db1"));

        Assert.Equal(servesSince, Assert.Single(_machine.Ledger.Earlier).EndedUnixMs);
        Assert.Equal(0, Assert.Single(_machine.Ledger.Alerts.Values).EndedUnixMs);
        _second += 86_400;
        Run(1, Well);
        Assert.Empty(_machine.Ledger.Earlier);
    }

    [Fact]
    public void An_outage_does_not_wait_behind_lesser_alerts()
    {
        var troubles = new PlacementState();
        foreach (var service in new[] { "a1", "b1", "c1" })
        {
            troubles.Troubles.Add(Short(service, _ => { }).State.Troubles);
            Run(130, new(troubles));
        }
        foreach (var service in new[] { "db1", "db2", "db3" })
        {
            troubles.Troubles.Add(Down(service).State.Troubles);
            Run(14, new(troubles));
            Assert.StartsWith($"{service} is short.", _texts[^1]);
            Run(20, new(troubles));
        }
    }

    [Fact]
    public void A_service_that_is_short_is_told_again_when_nothing_of_it_serves()
    {
        Run(200, Short("web1", _ => { }));
        Run(200, Down("web1"));
        Run(200, Short("web1", _ => { }));

        Assert.Equal([false, true], _attempts.Select(it => it.Message.IsCritical));
    }

    [Fact]
    public void A_receiver_that_was_away_gets_one_message_with_what_lasts_and_what_came_and_went()
    {
        _answer = new("It can't be reached.");
        Run(60, Down("db1"));
        Run(3_600, Down("web1"));
        Assert.InRange(_attempts.Count, 55, 70);
        Assert.Equal("It can't be reached.", _machine.Ledger.Receivers["1"].Failure);

        _answer = Delivery.Done;
        Run(600, Down("web1"));
        Assert.StartsWith("web1 is short. See 'crux why web1'.\nOver: db1 is short.\n", Assert.Single(_texts));
        Assert.Equal("", _machine.Ledger.Receivers["1"].Failure);
    }

    [Fact]
    public void A_receiver_that_asks_for_a_pause_gets_it()
    {
        _answer = new("It answered 429.", TimeSpan.FromSeconds(300));
        Run(20, Down("db1"));
        _answer = Delivery.Done;
        Run(600, Down("db1"));

        Assert.Equal([0, 300], _attempts.Select(it => it.Second - _attempts[0].Second));
    }

    [Fact]
    public void After_a_mute_only_what_still_lasts_is_told()
    {
        _receiver.MutedUntilUnixMs = (_second + 600) * 1_000L;
        Run(100, Down("db1"));
        Run(490, Down("web1"));
        Assert.Empty(_texts);

        Run(100, Down("web1"));
        Assert.Equal(["web1 is short. See 'crux why web1'."], _texts);
    }

    [Fact]
    public void Nothing_is_called_over_while_proctor_can_not_be_asked()
    {
        Run(60, Down("db1"));
        var noLeader = new Finding("no-majority", true, "No fenced leader.", "Bring one back.");
        Run(
            900,
            new(new PlacementState { Unavailable = "No leader." }) { NoLeader = noLeader, OutOfView = ["n1", "n2"] }
        );

        Assert.Equal(2, _texts.Count);
        Assert.StartsWith("2 nodes are lost: n1, n2.", _texts[1]);
        Assert.Contains("\nNo fenced leader. Bring one back.", _texts[1]);
        Assert.DoesNotContain("Over", _texts[1]);
    }

    [Fact]
    public void The_loss_of_most_voters_is_one_message_although_the_store_tells_of_it_first()
    {
        var first = new Signs(new PlacementState { Unavailable = "No leader." })
        {
            Findings = [new(AlertKinds.NoMajority, true, "The store has no majority.", "Bring them back.")],
        };
        Run(15, first);
        Run(900, first with { NoLeader = new("no-majority", true, "No fenced leader.", "Bring one back.") });

        Assert.StartsWith("The store has no majority.", Assert.Single(_texts));
    }

    [Fact]
    public void A_finding_stays_one_alert_while_its_numbers_change()
    {
        foreach (var late in new[] { "59 s", "2 min", "119 min", "3 h" })
            Run(400, Late(("db1.0", late)));
        Run(400, Late(("db1.0", "4 h"), ("db2.0", "2 min")));

        Assert.Equal(
            ["The backup of db1.0 is 59 s late. Run it.", "The backup of db2.0 is 2 min late. Run it."],
            _texts
        );

        static Signs Late(params (string Name, string Age)[] parts) =>
            Well with
            {
                Findings =
                [
                    .. parts.Select(it => new Finding(
                        "backup-late",
                        true,
                        $"The backup of {it.Name} is {it.Age} late.",
                        "Run it."
                    )),
                ],
            };
    }

    [Fact]
    public void The_same_warning_of_many_nodes_is_one_line()
    {
        Run(
            400,
            Well with
            {
                Warnings = [.. Enumerable.Range(10, 50).Select(it => ($"n{it}", $"The launcher is {it} s late."))],
            }
        );

        Assert.Matches("^On n10, .* and 42 more: The launcher is 10 s late.$", Assert.Single(_texts));
    }

    [Fact]
    public void A_heartbeat_is_called_every_minute_until_an_alert_opens_and_again_when_that_is_over()
    {
        _receiver.Type = ReceiverType.Heartbeat;
        Run(130, Well);
        Assert.Equal(3, _attempts.Count);
        Run(600, Down("db1"));
        Assert.Equal(3, _attempts.Count);
        Run(40, Well);
        Assert.Equal(4, _attempts.Count);
    }

    [Fact]
    public void Alertmanager_gets_an_open_alert_again_every_minute()
    {
        _receiver.Type = ReceiverType.Alertmanager;
        Run(200, Down("db1"));
        Run(600, Well);

        Assert.Equal([1, 1, 1, 1, 0], _attempts.Select(it => it.Message.Open.Count));
        Assert.Single(_attempts[^1].Message.Ended);
    }

    [Theory]
    [InlineData("team", "", "", 1)]
    [InlineData("other", "", "", 0)]
    [InlineData("", "team.shop", "service", 1)]
    [InlineData("", "", "service-short", 1)]
    [InlineData("", "shop", "", 0)]
    [InlineData("team", "", "backup", 0)]
    public void A_filter_takes_what_passes_all_its_parts(string horde, string list, string kind, int messages)
    {
        const StringSplitOptions Set = StringSplitOptions.RemoveEmptyEntries;
        _receiver.Filter = new()
        {
            Horde = horde,
            Lists = { list.Split(' ', Set) },
            Kinds = { kind.Split(' ', Set) },
        };
        Run(100, Short(HordeNames.Qualify("team", "db1"), it => it.List = "team.shop"));

        Assert.Equal(messages, _texts.Count);
    }

    [Fact]
    public void The_leader_tells_of_the_end_of_what_a_node_without_a_leader_has_sent()
    {
        Run(60, Down("db1"));
        var (ofLeader, ofMinority) = (_machine.Ledger.Clone(), _machine.Ledger);
        Run(100, new(new PlacementState { Unavailable = "No leader." }) { OutOfView = ["n1"] });
        ofMinority.WithoutLeader = true;

        var (kept, returned) = Ledgers.Receive(ofMinority, ofLeader);
        Assert.False(kept.WithoutLeader);
        _machine = new(Ledgers.Merge(ofLeader, returned!));
        _texts.Clear();
        Run(600, Down("db1"));

        Assert.StartsWith("Over: n1 is lost.", Assert.Single(_texts));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void What_a_node_without_a_leader_could_not_send_counts_only_if_no_leader_has_watched(bool hasWatched)
    {
        Run(45, hasWatched ? Well with { OutOfView = ["n2"] } : Well);
        var ofLeader = _machine.Ledger;
        (_machine, _answer) = (new(new()), new("It can't be reached."));
        Run(45, new(new PlacementState { Unavailable = "No leader." }) { OutOfView = ["n1"] });
        _machine.Ledger.WithoutLeader = true;

        (_machine, _answer) = (new(Ledgers.Merge(ofLeader, _machine.Ledger)), Delivery.Done);
        Run(600, Well);

        Assert.Equal(!hasWatched, _texts.Exists(it => it.Contains("n1 is lost")));
    }

    [Fact]
    public void A_leader_with_an_old_ledger_takes_that_of_a_voter_and_repeats_nothing()
    {
        Run(60, Down("db1"));
        var old = new AlertLedger();
        _machine = new(Ledgers.Merge(old, Ledgers.Receive(_machine.Ledger, old).Returned!));
        Run(600, Down("db1"));

        Assert.Single(_texts);
    }

    private static Signs Down(string service) => Short(service, it => it.Down = true);

    private static Signs Short(string service, Action<Trouble> change)
    {
        var trouble = new Trouble
        {
            Kind = AlertKinds.ServiceShort,
            Subject = service,
            Service = service,
            Text = $"{service} is short.",
            Advice = $"See 'crux why {service}'.",
        };
        change(trouble);
        return new(new PlacementState { Troubles = { trouble } });
    }

    private void Run(int seconds, Signs signs)
    {
        for (var end = _second + seconds; _second < end; _second++)
        {
            var (now, unixMs) = (new Instant(_second * TimeSpan.TicksPerSecond), _second * 1_000L);
            _machine.Observe(Problems.Of(signs), now, unixMs);
            foreach (var message in _machine.TakeMessages([_receiver], now, unixMs))
            {
                _attempts.Add((_second, message));
                if (_answer.Failure is null && message.HasNews)
                    _texts.Add(AlertText.BodyOf(message));
                _machine.Finish(message, _answer, now, unixMs);
            }
        }
    }
}
