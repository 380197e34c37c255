using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Protos.Apps;
using Crux.Scheduling.Envoys;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests;

public sealed class EnvoyTests
{
    private const string List =
        "run boss1 { exec \"/boss\" }\nrun web1 x3 {\nenvoy boss1 sets peers\nargs \"${manifest.peers}\"\ndeadline 20s\n}";

    private readonly SimulatedFlock _flock = new(4);
    private readonly List<string> _approved = [],
        _heard = [];
    private EnvoySession _session = null!;
    private EnvoyEvent? _event;
    private Func<EnvoyEvent, EnvoyAnswer?> _decide;

    public EnvoyTests()
    {
        _decide = HighestFirst;
        _flock.Apply(List);
        _flock.Run(5);
        Assert.Empty(_flock.Running("web1"));
        _flock.Invariant = () =>
        {
            if (Interlocked.Exchange(ref _event, null) is { } next && _decide(next) is { } answer)
                _flock.Proctor.ChangeEnvoys(_ => EnvoyBoard.Take(_session, answer, _flock.Now));
        };
        Connect();
        _flock.Run(30);
    }

    private string WaitsFor => _flock.State.Services[1].WaitsFor;

    [Fact]
    public void The_envoy_orders_every_change_hears_of_each_instance_once_and_keeps_its_state_under_a_new_leader()
    {
        _flock.Update(2);
        _flock.RunUntil("done");
        _flock.Run(5);
        _flock.ReplaceProctor();
        Connect();
        _flock.Write(IntentKeys.Drains + NodeOf(0).Id, []);
        _flock.Run(30);
        NodeOf(1).PowerOff();
        _flock.Run(30);
        _flock.Apply(List.Replace("x3", "x0"));
        _flock.Run(30);
        Assert.Equal(
            "Start2 Start1 Start0 Update2 Update1 Update0 Move0 Replace1 Stop2 Stop1 Stop0",
            string.Join(' ', _approved)
        );
        Assert.Equal(8, _heard.Distinct().Count());
        Assert.All(_heard.CountBy(id => id), told => Assert.Equal(2, told.Value));
        Assert.Equal(new string('x', 11), _flock.Proctor.Intent.Envoys["web1"].State["count"]);
    }

    [Fact]
    public void An_envoy_that_keeps_deferring_a_drain_is_named_in_the_status_until_it_approves()
    {
        _decide = _ => new() { Reason = "a backup runs" };
        _flock.Write(IntentKeys.Drains + NodeOf(0).Id, []);
        _flock.Run(100);
        Assert.Empty(Deferrals());

        _flock.Run(30);
        Assert.Equal(
            ["For over 2 minutes, every change of web1 has waited for its envoy boss1: a backup runs."],
            Deferrals()
        );

        _decide = HighestFirst;
        _flock.Run(30);
        Assert.Empty(Deferrals());

        IEnumerable<string> Deferrals() =>
            StateView
                .Of(_flock.Proctor.Snapshot, new() { IncludeTroubles = true })
                .Troubles.Where(it => it.Kind == "envoy-defers")
                .Select(it => it.Text);
    }

    [Fact]
    public void Without_an_answer_planned_changes_wait_and_say_why_a_lost_instance_is_replaced_and_force_overrides_once()
    {
        _decide = _ => new() { Reason = "a backup runs" };
        _flock.Update(2);
        _flock.RunUntil("stalled");
        Assert.Equal(
            ("111", "it waits for its envoy boss1: a backup runs"),
            (_flock.Versions, _flock.Rollout.WaitsFor)
        );
        _decide = _ => null;
        _flock.Run(15);
        Assert.Contains("does not answer", WaitsFor);
        _flock.Write(IntentKeys.Forced + "web1", []);
        _flock.RunUntil("done");
        _flock.Run(30);

        var pids = _flock.Pids("web1");
        _flock.Write(IntentKeys.Restarts + "web1", []);
        _flock.Nodes[3].PowerOff();
        _flock.Run(30);
        Assert.Equal(("222", 2), (_flock.Versions, _flock.Pids("web1").Intersect(pids).Count()));
        Assert.Contains("is not connected", WaitsFor);
    }

    [Fact]
    public void A_former_envoy_changes_nothing_and_an_approval_counts_only_once_its_values_are_stored()
    {
        _decide = _ => null;
        _flock.Apply(List.Replace("x3", "x4"));
        _flock.Run(40);
        var former = _session;
        Connect();
        _flock.Proctor.ChangeEnvoys(board =>
        {
            Assert.False(board.TryOpen(former));
            EnvoyBoard.Take(former, new() { Approved = { 3 }, State = { ["count"] = "stale" } }, _flock.Now);
        });
        _decide = _ => new() { Approved = { 3 }, Values = { ["other"] = "1" } };
        _flock.Run(5);
        Assert.Contains("needs 'sets other'", WaitsFor);
        (_decide, _flock.IsStoreUp) = (HighestFirst, false);
        _flock.Run(5);
        Assert.Equal("111", _flock.Versions);
        _flock.IsStoreUp = true;
        _flock.Run(10);
        var share = _flock.Nodes[1].Dean.Share!.Stored;
        Assert.Equal(
            ("1111", "xxxx"),
            (_flock.Versions, EnvoyValues.Bind(share.Assignments[0].Spec, share).Command[1].Parts[0].Literal)
        );
        share.Duties.EnvoyValues["web1/forged"] = "1";
        Assert.Equal([("web1", "peers", "xxxx")], EnvoyValues.Of(share));
    }

    private SimulatedNode NodeOf(int index) => _flock.Running("web1").Single(it => it.Status.Index == index).Node;

    private void Connect() =>
        _flock.Proctor.ChangeEnvoys(board =>
            Assert.True(board.TryOpen(_session = new EnvoySession("boss1", _flock.Nodes[0].Id, next => _event = next)))
        );

    private EnvoyAnswer HighestFirst(EnvoyEvent app)
    {
        var answer = new EnvoyAnswer { State = { app.State }, Values = { app.Values } };
        if ((app.Came ?? app.Went) is { } instance)
        {
            _heard.Add(instance.Id);
        }
        else if (app.Instances.All(it => it.IsServing))
        {
            answer.Approved.Add(app.Changes[^1].Index);
            answer.Values["peers"] = answer.State["count"] = app.State.GetValueOrDefault("count") + "x";
            _approved.Add($"{app.Changes[^1].Kind}{app.Changes[^1].Index}");
        }
        return answer;
    }
}
