using Crux.Machines.Flock.Authority;
using Crux.Machines.Trust;
using Crux.Node.Security;
using Crux.Operations;
using Crux.Services.Trust;

namespace Crux.Cli.Tests;

/// <summary>The node that is asked is a thief's. Whatever it gets signed, it can give to honest members.</summary>
public sealed class LyingNodeTests : IAsyncLifetime
{
    private const string Allow = "trust allow web galumph2";

    private readonly TemporaryFolder _folder = new();
    private readonly OperatorKey _thief = OperatorKey.Create();
    private StaticNode _node = null!;

    private static ulong NextYear => (ulong)DateTimeOffset.UtcNow.AddYears(1).ToUnixTimeMilliseconds();

    private StaticDesk Desk => _node.Desk;

    private string Root => _node.KeyPath;

    private string Alice => _folder.At("alice.operator");

    private OperatorRoster WithThief => Desk.Roster.With(new("thief", OperatorRoster.KeyOf(_thief.PublicKey), OperatorRole.Trust), out _)!;

    public async ValueTask InitializeAsync()
    {
        _node = await StaticNode.StartAsync();
        _node.WriteKey();
        await Transcript.OfAsync("operator", "key", "alice", "--out", _folder.Path);
        await GiveAsync(Root, $"operator add alice --role trust --key {Alice}.pub");
    }

    [Theory, InlineData(OrderKind.Operators), InlineData(OrderKind.Revoke)]
    public async Task An_order_of_its_own_making_is_not_upheld(OrderKind kind)
    {
        await GiveAsync(Alice, "node approve node2");
        var (honest, forged) = (Desk.Orders[^1], Sign(_thief, kind, WithThief.ToPayload()));
        Desk.Lie = truth => truth with { Orders = [.. truth.Orders, forged, Sign(_thief, OrderKind.Uphold, UpheldOrders.Write([forged]))] };

        await GiveAsync(Root, "operator remove alice");
        Assert.Equal([honest.Digest], UpheldOrders.Read(Desk.Orders.Single(order => order.Kind == OrderKind.Uphold).Payload.Span));
    }

    [Theory, InlineData("unsigned"), InlineData("signed by itself"), InlineData("of another flock")]
    public async Task It_does_not_get_into_the_list_of_operators(string list)
    {
        Desk.Lie = truth => truth with
        {
            Roster = WithThief,
            Orders = list switch
            {
                "unsigned" => truth.Orders,
                "signed by itself" => [Sign(_thief, OrderKind.Operators, WithThief.ToPayload(), truth with { OperatorKey = _thief.PublicKey })],
                _ => [Sign(Desk.Key, OrderKind.Operators, WithThief.ToPayload(), truth with { Lineage = 77 })],
            },
        };
        await RefusesAsync(Root, "operator add alice --role view", "shows no order of the root key");
    }

    [Theory, InlineData("operator add alice --role view", false), InlineData("operator remove thief", true), InlineData(Allow, true)]
    public async Task An_old_list_brings_back_neither_who_was_taken_back_nor_its_orders(string line, bool isCutOff)
    {
        var (old, rules) = (WithThief, ShowRules(_thief));
        Desk.Lie = truth => truth with { Roster = old, Orders = [Sign(Desk.Key, OrderKind.Operators, old.ToPayload()), rules] };
        Desk.Standing = Desk.Standing with { Evicted = isCutOff ? "so it says" : null };
        await RefusesAsync(Root, line, "has the operators of order 5,");
    }

    [Fact]
    public async Task Rules_of_its_own_are_not_signed_and_to_believe_some_is_not_to_believe_others()
    {
        ShowRules(_thief);
        var doubt = await RefusesAsync(Alice, Allow, "no current operator");
        ShowRules(_thief, TrustMode.Warn);
        await RefusesAsync(Alice, $"{Allow} --believe {doubt}", "no current operator");
    }

    [Fact]
    public async Task Rules_that_were_upheld_raise_no_doubt()
    {
        await GiveAsync(Alice, "trust deny thief galumph2");
        await GiveAsync(Root, "operator remove alice");
        await GiveAsync(Root, Allow);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Rules_that_were_seen_are_not_wiped_out_by_hiding_them(bool isCutOff)
    {
        await GiveAsync(Alice, "trust deny thief galumph2");
        Assert.Contains("thief", (await _node.RunAsync("trust", "rules")).Out, StringComparison.Ordinal);
        _node.Trust!.Board.Show(RulesInForce.None);
        Desk.Standing = Desk.Standing with { Evicted = isCutOff ? "so it says" : null, RulesSequence = Desk.Orders[^1].Sequence - 2 };
        await RefusesAsync(Alice, Allow, "has no rules");
    }

    [Theory, InlineData(ulong.MaxValue - 1, 0UL, 0UL), InlineData(0UL, 1UL << 50, 0UL), InlineData(0UL, 0UL, 1UL << 50)]
    public async Task It_does_not_choose_the_number(ulong highest, ulong roster, ulong rules)
    {
        Desk.Lie = truth => truth with { HighestSequence = highest, Orders = [Sign(_thief, OrderKind.Admission, [0], sequence: ulong.MaxValue)] };
        Desk.Standing = Desk.Standing with { RosterSequence = roster, RulesSequence = rules };
        await RefusesAsync(Root, "node admission open", "ahead of this machine's clock");
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Nor_with_the_key_of_an_operator_or_of_a_former_one(bool isFormer)
    {
        var list = Sign(Desk.Key, OrderKind.Operators, WithThief.ToPayload(), sequence: isFormer ? 5 : Desk.Orders[^1].Sequence);
        var leap = Sign(_thief, OrderKind.Admission, [0], sequence: isFormer ? NextYear : ulong.MaxValue - 1);
        Desk.Lie = truth => truth with { HighestSequence = leap.Sequence, Orders = [list, leap] };
        await RefusesAsync(Root, "node admission open", "ahead of this machine's clock");
    }

    [Fact]
    public async Task What_it_was_told_while_it_claimed_to_be_cut_off_is_remembered()
    {
        var before = await Desk.GetAuthorityAsync(TestContext.Current.CancellationToken);
        Desk.Standing = Desk.Standing with { Evicted = "so it says", RosterSequence = Desk.Orders[^1].Sequence };
        await RunAsync(Root, "operator remove alice");
        Desk.Lie = _ => before;
        await RefusesAsync(Root, "operator add alice --role view", "which would be undone");
    }

    [Fact]
    public async Task It_makes_no_operator_forget_by_calling_her_the_root()
    {
        await GiveAsync(Alice, "node approve node2");
        Desk.Lie = truth => truth with { OperatorKey = OperatorKey.ReadPublic($"{Alice}.pub") };
        await RefusesAsync(Alice, "node approve node2", "another one is on record for this key");
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_operator_whose_clock_was_ahead_raises_no_doubt(bool isRoot)
    {
        using var key = OperatorKey.Read(isRoot ? Root : Alice);
        var early = Sign(key, OrderKind.Admission, [0], sequence: isRoot ? 1UL << 50 : NextYear);
        Desk.Lie = truth => truth with { HighestSequence = early.Sequence, Orders = [.. truth.Orders, early] };
        await GiveAsync(Alice, "node admission open");
        Assert.Equal(early.Sequence + 1, Desk.Orders[^1].Sequence);
    }

    [Theory, InlineData("prod"), InlineData("renamed")]
    public async Task A_root_key_of_its_own_is_found_out_by_who_has_met_the_true_one(string flock)
    {
        await GiveAsync(Alice, "node approve node2");
        var own = Desk.Flock with { Flock = flock, OperatorKey = _thief.PublicKey, Roster = Desk.Roster };
        Desk.Lie = _ => own;
        await RefusesAsync(Alice, Allow, "another one is on record for this key");

        _node.Audit.Note(Sign(_thief, OrderKind.Admission, [0], own));
        Assert.Equal(ExitCode.No, (await RunAsync(Alice, "audit")).Code);
    }

    [Fact]
    public async Task A_root_key_of_its_own_gets_into_no_flock_file_though_it_is_the_first_node_that_is_asked()
    {
        var (file, root) = (_folder.At("new.flock"), OperatorRoster.KeyOf(Desk.Key.PublicKey));
        Desk.Lie = truth => truth with { OperatorKey = _thief.PublicKey };
        await RefusesAsync(Alice, $"secret replace --out {file} --believe {root}", "new machines would obey");
        Assert.False(File.Exists(file));

        (Desk.Lie, Desk.OnOrder) = (truth => truth, _node.Keys.ReplaceSecret);
        await GiveAsync(Alice, $"secret replace --out {file} --believe {root}");
        Assert.Equal(Desk.Key.PublicKey, FlockFile.Read(file).OperatorPublicKey.ToArray());
    }

    [Theory, InlineData("commitment"), InlineData("tag"), InlineData("length")]
    public async Task A_secret_of_its_own_is_not_ordered(string wrong)
    {
        _node.Keys.Lie = truth => wrong switch
        {
            "commitment" => truth with { Payload = new byte[truth.Payload.Length] },
            "tag" => truth with { Tag = (ushort)~truth.Tag },
            _ => truth with { Payload = truth.Payload[32..] },
        };
        await RefusesAsync(Root, $"secret replace --out {_folder.At("new.flock")}", "contains the new secret");
        Assert.False(File.Exists(_folder.At("new.flock")));
    }

    [Fact]
    public async Task An_operator_of_its_own_naming_stands_out_in_the_record()
    {
        Desk.Lie = truth => truth with { Roster = WithThief };
        _node.Audit.Note(Sign(_thief, OrderKind.Revoke, []));
        Assert.Equal(ExitCode.No, (await _node.RunAsync("audit")).Code);
    }

    [Theory, InlineData("approve"), InlineData("revoke")]
    public async Task The_id_that_it_gave_for_a_name_is_shown(string verb) =>
        Assert.Contains($"node2 ({StaticNode.Id(2)})", (await GiveAsync(Root, $"node {verb} node2")).Out, StringComparison.Ordinal);

    [Fact]
    public async Task A_memory_that_is_damaged_is_not_taken_for_none()
    {
        await File.AppendAllTextAsync($"{Root}.flocks", "main/prod", TestContext.Current.CancellationToken);
        await RefusesAsync(Root, Allow, "is damaged: move it away");
    }

    [Fact]
    public async Task A_memory_that_can_not_be_written_holds_up_no_order()
    {
        Directory.CreateDirectory($"{Alice}.flocks");
        Assert.Contains("can't detect a node that shows outdated", (await GiveAsync(Alice, Allow)).Out, StringComparison.Ordinal);

        var link = File.CreateSymbolicLink(_folder.At("link.operator"), Alice).FullName;
        await GiveAsync(link, "node approve node2");
        Assert.True(File.Exists($"{link}.flocks"));
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _thief.Dispose();
        _folder.Dispose();
    }

    private OperatorOrder Sign(OperatorKey key, OrderKind kind, byte[] payload, FlockAuthority? flock = null, ulong sequence = 5) =>
        OperatorOrder.Sign(kind, flock ?? Desk.Flock, 1, sequence, payload, key.Signer);

    private OperatorOrder ShowRules(OperatorKey key, TrustMode mode = TrustMode.Learn)
    {
        RuleChange[] changes = [RuleChange.SetMode(new TrustParty(TrustParty.Any, TrustParty.Any), mode)];
        var set = RuleSet.Empty.With(changes, out _)!;
        var order = Sign(key, OrderKind.Rules, RuleOrder.Write(RuleSet.Empty, set, changes));
        _node.Trust!.Board.Show(new(SignedRules.Join(order, set), false, null));
        return order;
    }

    private Task<Transcript> RunAsync(string key, string line) => _node.RunAsync([.. line.Split(' '), "--operator-key", key]);

    private async Task<Transcript> GiveAsync(string key, string line)
    {
        var run = await RunAsync(key, line);
        Assert.Equal((ExitCode.Ok, ""), (run.Code, run.Error));
        return run;
    }

    /// <returns>The last word of the refusal: the id of a doubt.</returns>
    private async Task<string> RefusesAsync(string key, string line, string why)
    {
        var before = Desk.Received;
        var run = await RunAsync(key, line);
        Assert.Contains(why, run.Error, StringComparison.Ordinal);
        Assert.Equal((ExitCode.Refused, before), (run.Code, Desk.Received));
        return run.Error.TrimEnd().Split(' ')[^1];
    }
}
