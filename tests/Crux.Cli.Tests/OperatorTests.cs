using Crux.Cli.Running;
using Crux.Machines.Flock.Authority;
using Crux.Operations;

namespace Crux.Cli.Tests;

public sealed class OperatorTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Fact]
    public async Task A_key_made_by_its_holder_becomes_an_operator_and_is_taken_back()
    {
        await using var node = await StaticNode.StartAsync();
        var root = node.WriteKey();
        var made = await Transcript.OfAsync("operator", "key", "alice", "--out", _folder.Path);
        Assert.Equal(ExitCode.Ok, made.Code);
        var (own, shown) = (_folder.At("alice.operator"), _folder.At("alice.operator.pub"));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(own));
        Assert.DoesNotContain("PRIVATE", await File.ReadAllTextAsync(shown, TestContext.Current.CancellationToken), StringComparison.Ordinal);
        Assert.Equal(ExitCode.Refused, (await Transcript.OfAsync("operator", "key", "alice", "--out", _folder.Path)).Code);

        Assert.Equal(ExitCode.Ok, (await node.RunAsync("operator", "add", "alice", "--role", "operate", "--key", shown, "--operator-key", root)).Code);
        Assert.Contains("alice  operate  ", (await node.RunAsync("operator", "list")).Out, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("node", "admission", "approve", "--operator-key", own)).Code);
        var beyond = await node.RunAsync("trust", "allow", "web", "galumph2", "--operator-key", own);
        Assert.Equal(ExitCode.Refused, beyond.Code);
        Assert.Contains("Operator 'alice' has the role 'operate', but this command needs 'trust'", beyond.Error, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Refused, (await node.RunAsync("operator", "add", "mallory", "--role", "trust", "--key", shown, "--operator-key", own)).Code);

        // A new role for the same key; what it may not order any more still stands, by the root key's word.
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("operator", "add", "alice", "--role", "trust", "--operator-key", root)).Code);
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("trust", "allow", "web", "galumph2", "--operator-key", own)).Code);
        var removed = await node.RunAsync("operator", "remove", "alice", "--operator-key", root, "--json");
        Assert.Equal(2, removed.Json.GetProperty("upheld").GetInt32());
        Assert.Contains("is not the key of this flock's operator", (await node.RunAsync("trust", "mode", "learn", "--operator-key", own)).Error, StringComparison.Ordinal);

        node.Desk.Orders.ForEach(node.Audit.Note);
        var audit = await node.RunAsync("audit");
        Assert.Equal(ExitCode.Ok, audit.Code);
        Assert.Contains("alice   admission  the operator approves each node", audit.Out, StringComparison.Ordinal);
        Assert.Contains("root    uphold     2 orders of former operators", audit.Out, StringComparison.Ordinal);
        Assert.Contains("root    operators  alice operate", audit.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Who_may_say_whom_to_trust_lets_a_node_in_for_good_whatever_role_it_has_later()
    {
        await using var node = await StaticNode.StartAsync();
        var root = node.WriteKey();
        await Transcript.OfAsync("operator", "key", "alice", "--out", _folder.Path);
        string[] order = ["node", "approve", "node2", "--operator-key", _folder.At("alice.operator")];
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("operator", "add", "alice", "--role", "trust", "--key", _folder.At("alice.operator.pub"), "--operator-key", root)).Code);
        Assert.Equal(ExitCode.Ok, (await node.RunAsync(order)).Code);
        var firm = node.Desk.Orders[^1];
        Assert.Equal((true, StaticNode.Id(2)), (firm.IsFirm, Assert.Single(OrderNodes.Read(firm.Payload.Span))));
        var many = Enumerable.Range(100, OrderNodes.MaxNodes).Select(id => StaticNode.Id(id).ToString());
        Assert.Contains("at most 39 nodes", (await node.RunAsync(["node", "deny", .. many, "--operator-key", _folder.At("alice.operator")])).Error, StringComparison.Ordinal);

        var changed = await node.RunAsync("operator", "add", "alice", "--role", "operate", "--operator-key", root, "--json");
        Assert.Equal(1, changed.Json.GetProperty("upheld").GetInt32());
        Assert.Equal(ExitCode.Ok, (await node.RunAsync(order)).Code);
        Assert.False(node.Desk.Orders[^1].IsFirm);
    }

    [Fact]
    public async Task The_environment_may_name_the_key()
    {
        await using var node = await StaticNode.StartAsync();
        var run = await Transcript.OfAsync(["--socket", node.Socket, "node", "approve", "node2"], new Dictionary<string, string> { [GlobalOptions.OperatorKeyVariable] = node.WriteKey() });
        Assert.Equal((ExitCode.Ok, ""), (run.Code, run.Error));
        Assert.Single(node.Desk.Orders);
    }

    [Fact]
    public async Task A_change_undoes_no_other_that_was_made_meanwhile()
    {
        await using var node = await StaticNode.StartAsync();
        await Transcript.OfAsync("operator", "key", "alice", "--out", _folder.Path);
        string[] add = ["operator", "add", "alice", "--role", "view", "--key", _folder.At("alice.operator.pub"), "--operator-key", node.WriteKey()];
        node.Desk.AfterAuthority = () => (node.Desk.Roster, node.Desk.AfterAuthority) = (OperatorRoster.Empty.With(new("bob", 1, OperatorRole.View), out _)!, null);

        var late = await node.RunAsync(add);
        Assert.Equal(ExitCode.Refused, late.Code);
        Assert.Contains("give the command again", late.Error.ReplaceLineEndings(" "), StringComparison.Ordinal);
        Assert.Empty(node.Desk.Orders);

        Assert.Equal(ExitCode.Ok, (await node.RunAsync(add)).Code);
        Assert.Equal(["alice", "bob"], node.Desk.Roster.Operators.Select(it => it.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Who_adds_one_operator_too_many_hears_how_to_make_room()
    {
        await using var node = await StaticNode.StartAsync();
        node.Desk.Roster = Enumerable.Range(1, OperatorRoster.MaxOperators)
            .Aggregate(OperatorRoster.Empty, (roster, number) => roster.With(new($"op{number}", (ulong)number, OperatorRole.View), out _)!);
        await Transcript.OfAsync("operator", "key", "alice", "--out", _folder.Path);

        var run = await node.RunAsync("operator", "add", "alice", "--role", "view", "--key", _folder.At("alice.operator.pub"), "--operator-key", node.WriteKey());
        Assert.Equal(ExitCode.Refused, run.Code);
        Assert.Contains("crux operator remove", run.Error, StringComparison.Ordinal);
        Assert.Empty(node.Desk.Orders);
    }

    [Theory]
    [InlineData("operator add alice --role king", "is no role")]
    [InlineData("operator add alice --role 3", "is no role")]
    [InlineData("operator add al%ice --role view", "can't be an operator's name")]
    [InlineData("operator add alice --role view --key nowhere.pub", "can't be read")]
    [InlineData("operator remove alice", "There is no operator 'alice'")]
    public async Task What_makes_no_sense_is_said_and_nothing_is_signed(string line, string words)
    {
        await using var node = await StaticNode.StartAsync();
        var run = await node.RunAsync([.. line.Split(' '), "--operator-key", node.WriteKey()]);
        Assert.NotEqual(ExitCode.Ok, run.Code);
        Assert.Contains(words, run.Error, StringComparison.Ordinal);
        Assert.Empty(node.Desk.Orders);
    }

    [Fact]
    public async Task An_order_of_who_never_was_an_operator_stands_out_in_the_record()
    {
        await using var node = await StaticNode.StartAsync();
        using var thief = Crux.Node.Security.OperatorKey.Create();
        node.Audit.Note(OperatorOrder.Sign(OrderKind.Revoke, new FlockAuthority("main", "prod", 1, 0, node.Desk.Key.PublicKey), 77, 77, [], thief.Signer));
        var audit = await node.RunAsync("audit", "--json");
        Assert.Equal(ExitCode.No, audit.Code);
        Assert.Equal((false, "key "), (audit.Json.GetProperty("orders")[0].GetProperty("verified").GetBoolean(), audit.Json.GetProperty("orders")[0].GetProperty("signedBy").GetString()![..4]));
    }

    public void Dispose() => _folder.Dispose();
}
