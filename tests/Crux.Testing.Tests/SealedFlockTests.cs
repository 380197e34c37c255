using Crux.Protos.Samples;
using Grpc.Core;

namespace Crux.Testing.Tests;

public sealed class SealedFlockTests
{
    /// <summary>How long a call waits that nobody is to answer.</summary>
    private static readonly TimeSpan InVain = TimeSpan.FromSeconds(2);

    /// <summary>How long a service may take to hear what its node knows.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    [Fact]
    public async Task A_flock_that_starts_with_rules_lets_in_whom_they_name_until_they_say_otherwise()
    {
        await using var flock = await TestFlock.StartAsync(nodes: 2, seed: 21, options => options.Rules.Add("allow web galumph2 Table"), Stop);
        await using var service = await flock.Nodes[1].ServeAsync<EchoService>("galumph2_3", cancellationToken: Stop);
        await using var web = flock.Nodes[0].ChannelTo("galumph2", options => options.ClientName = "web");
        await using var batch = flock.Nodes[0].ChannelTo("galumph2", options => options.ClientName = "batch");

        Assert.Equal(StatusCode.OK, await AskAsync(web));
        Assert.Equal(StatusCode.PermissionDenied, await AskAsync(batch));

        await flock.ChangeRulesAsync(["drop allow web galumph2 Table", "allow batch galumph2"], Stop);
        await flock.UntilAsync(async () => await AskAsync(web) == StatusCode.PermissionDenied && await AskAsync(batch) == StatusCode.OK, "the service to hear of it", Stop);
    }

    [Theory]
    [InlineData(27)]
    [InlineData(28)]
    public async Task The_services_of_a_node_that_joins_take_no_call_before_it_has_the_rules(ulong seed)
    {
        await using var flock = await TestFlock.StartAsync(nodes: 3, seed, cancellationToken: Stop);
        var newcomer = flock.Nodes[2];
        await newcomer.StopAsync();
        await flock.UntilWholeAsync(Stop);
        await flock.ChangeRulesAsync(["allow web galumph2"], Stop);
        flock.Partition([flock.Nodes[0], flock.Nodes[1]], [newcomer]);
        await newcomer.StartAsync(Stop);
        await using var service = await newcomer.ServeAsync<EchoService>("galumph2_3", cancellationToken: Stop);
        await using var neighbour = newcomer.ChannelTo("galumph2", options => options.ClientName = "batch");
        await using var web = flock.Nodes[0].ChannelTo("galumph2", options => options.ClientName = "web");
        await using var batch = flock.Nodes[0].ChannelTo("galumph2", options => options.ClientName = "batch");
        // Alone and not sealed, it has no rules to obey.
        await flock.UntilAsync(async () => await AskAsync(neighbour) == StatusCode.OK, "a call on the lone node", Stop);

        // From this moment the flock's callers could reach it.
        flock.Heal();
        await flock.UntilAsync(() => newcomer.View.Members.Length > 1, "the node to join", Stop);
        Task<StatusCode>[] ofFlock = [AskAsync(batch), AskAsync(web)];
        // The service hears of the join a moment after its node. From then on the neighbour waits, or is refused.
        var start = TimeProvider.System.GetTimestamp();
        while (await AskAsync(neighbour, InVain) == StatusCode.OK)
            Assert.True(TimeProvider.System.GetElapsedTime(start) < Patience, "The service takes calls without the flock's rules.");

        Task<StatusCode>[] calls = [AskAsync(neighbour), .. ofFlock];
        await flock.UntilAsync(() => calls.All(call => call.IsCompleted), "the answers", Stop);
        Assert.Equal([StatusCode.PermissionDenied, StatusCode.PermissionDenied, StatusCode.OK], await Task.WhenAll(calls));
    }

    [Fact]
    public async Task A_node_that_is_revoked_is_called_by_nobody_and_calls_nobody()
    {
        await using var flock = await TestFlock.StartAsync(nodes: 3, seed: 22, options => options.IsSealed = true, Stop);
        var thief = flock.Nodes[2];
        await using var good = await flock.Nodes[1].ServeAsync<EchoService>("galumph2_3", cancellationToken: Stop);
        await using var bad = await thief.ServeAsync<EchoService>("galumph2_4", cancellationToken: Stop);
        await using var home = flock.Nodes[0].ChannelTo("galumph2");
        await using var theirs = thief.ChannelTo("galumph2_3");
        await flock.UntilAsync(async () => (await AnswerAsync(home)).StartsWith("node3:", StringComparison.Ordinal) && await AskAsync(theirs) == StatusCode.OK, "calls to and from node3", Stop);

        await flock.RevokeAsync(thief, Stop);

        await flock.UntilAsync(async () => await AskAsync(theirs, InVain) != StatusCode.OK, "node3 to be shut out", Stop);
        await flock.UntilAsync(async () => (await AnswerAsync(home)).StartsWith("node2:", StringComparison.Ordinal), "calls to go to node2", Stop);
        Assert.StartsWith("node2:", await AnswerAsync(home), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_is_down_can_be_revoked_and_finds_nobody_when_it_is_back()
    {
        await using var flock = await TestFlock.StartAsync(nodes: 3, seed: 25, options => options.IsSealed = true, Stop);
        var lost = flock.Nodes[2];
        await lost.KillAsync();

        await flock.RevokeAsync(lost, Stop);
        await lost.StartAsync(Stop);
        await flock.AdvanceAsync(TimeSpan.FromSeconds(10), Stop);

        Assert.All(flock.Nodes.Take(2), node => Assert.Null(node.View.Find(lost.Id)));
    }

    [Fact]
    public async Task The_rest_is_a_whole_flock_whose_rules_can_be_changed_while_a_revoked_node_runs_on()
    {
        await using var flock = await TestFlock.StartAsync(nodes: 3, seed: 26, options => options.IsSealed = true, Stop);

        await flock.RevokeAsync(flock.Nodes[0], Stop);
        await flock.UntilWholeAsync(Stop);
        await flock.ChangeRulesAsync(["allow web galumph2"], Stop);

        Assert.True(flock.Nodes[0].IsUp);
        Assert.Contains(flock.Leader, flock.Nodes.Skip(1));
    }

    [Fact]
    public async Task A_service_of_a_revoked_node_is_not_called_where_there_is_no_other_though_it_would_answer()
    {
        await using var flock = await TestFlock.StartAsync(nodes: 2, seed: 24, options => options.IsSealed = true, Stop);
        await using var bad = await flock.Nodes[1].ServeAsync<EchoService>("galumph2_4", cancellationToken: Stop);
        await using var home = flock.Nodes[0].ChannelTo("galumph2");
        await flock.UntilAsync(async () => await AskAsync(home) == StatusCode.OK, "a first call", Stop);

        await flock.RevokeAsync(flock.Nodes[1], Stop);

        await flock.UntilAsync(async () => await AskAsync(home, InVain) != StatusCode.OK, "node1's processes to hear of it", Stop);
        Assert.NotEqual(StatusCode.OK, await AskAsync(home, InVain));
    }

    [Fact]
    public async Task A_line_that_is_no_rule_is_refused_with_what_would_be_one()
    {
        await using var flock = await TestFlock.StartAsync(nodes: 1, seed: 23, cancellationToken: Stop);
        foreach (var (line, part) in new[]
        {
            ("alow web galumph2", "is no rule: write 'allow FROM TO"), ("allow web", "is no rule"), ("mode loud", "is no rule"), ("allow we!b galumph2", "names nobody"),
            ("allow web galumph2 Ta!ble", "is no method"), ("drop allow web galumph2", "allow test/web test/galumph2"),
        })
        {
            var refused = await Assert.ThrowsAsync<ArgumentException>(() => flock.ChangeRulesAsync([line], Stop));
            Assert.Contains(part, refused.Message, StringComparison.Ordinal);
        }
    }

    private static async Task<StatusCode> AskAsync(Crux.Client.CruxChannel channel, TimeSpan? within = null)
    {
        try
        {
            await AnswerAsync(channel, within);
            return StatusCode.OK;
        }
        catch (RpcException refused)
        {
            return refused.StatusCode;
        }
    }

    private static async Task<string> AnswerAsync(Crux.Client.CruxChannel channel, TimeSpan? within = null) =>
        (await new Galumph.GalumphClient(channel).TableAsync(new TableRequest(), deadline: DateTime.UtcNow + (within ?? TimeSpan.FromSeconds(30)), cancellationToken: Stop)).ServedBy;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;
}
