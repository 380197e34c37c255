using System.Net;
using Crux.Client.Connect;
using Crux.Client.Hosting;
using Crux.Testing.Time;
using Microsoft.AspNetCore.Connections;

namespace Crux.Client.Tests.Connect;

public sealed class TrustedNodesTests
{
    private static readonly NodeId Here = new(1, 1);
    private static readonly NodeId There = new(2, 2);
    private static readonly NodeId Beyond = new(3, 3);

    [Fact]
    public void Nobody_is_trusted_and_nobody_gone_before_a_reeve_has_answered()
    {
        using var link = Link();
        using var nodes = new TrustedNodes(link, TimeSpan.FromMinutes(1));

        Assert.Equal((false, false), (nodes.Contains(Here), nodes.IsGone(Here)));
    }

    [Fact]
    public void A_node_that_leaves_the_view_is_gone_at_once_and_one_that_a_new_reeve_does_not_know_is_held()
    {
        using var link = Link();
        using var nodes = new TrustedNodes(link, TimeSpan.FromMinutes(1));
        nodes.Apply([Here, There], KeyBans.None, isNewReeve: true);

        nodes.Apply([Here], KeyBans.None, isNewReeve: true);
        Assert.Equal((true, false), (nodes.Contains(There), nodes.IsGone(There)));

        using var strict = new TrustedNodes(link, TimeSpan.FromMinutes(1));
        strict.Apply([Here, There], KeyBans.None, isNewReeve: true);
        strict.Apply([Here], KeyBans.None, isNewReeve: false);
        Assert.Equal((false, true), (strict.Contains(There), strict.IsGone(There)));
    }

    /// <summary>Of daemons that were restarted one after the other the second was never taken for away, and its services were dropped unasked.</summary>
    [Fact]
    public void A_node_that_a_new_reeve_has_named_is_gone_when_that_one_says_so()
    {
        using var link = Link();
        using var nodes = new TrustedNodes(link, TimeSpan.FromMinutes(1));
        nodes.Apply([Here, There, Beyond], KeyBans.None, isNewReeve: true);
        nodes.Apply([Here], KeyBans.None, isNewReeve: true);
        nodes.Apply([Here, There], KeyBans.None, isNewReeve: false);

        nodes.Apply([Here], KeyBans.None, isNewReeve: false);
        Assert.Equal((true, true, false), (nodes.IsGone(There), nodes.MayCall(There), nodes.IsGone(Beyond)));
    }

    [Fact]
    public void A_node_that_was_shut_out_is_held_for_no_new_reeve()
    {
        using var link = Link();
        using var nodes = new TrustedNodes(link, TimeSpan.FromMinutes(1));
        nodes.Apply([Here, There], KeyBans.None, isNewReeve: true);

        nodes.Apply([Here], KeyBans.None, isNewReeve: true, shutOut: [There]);
        Assert.Equal((false, true, true), (nodes.Contains(There), nodes.IsGone(There), nodes.IsShutOut(There)));

        nodes.Apply([Here, There], KeyBans.None, isNewReeve: false);
        Assert.Equal((true, false), (nodes.Contains(There), nodes.IsShutOut(There)));
    }

    [Fact]
    public async Task Who_calls_from_a_node_that_left_may_go_on_for_the_hold_and_from_one_that_was_shut_out_not_at_all()
    {
        using var time = new FlockTime();
        using var link = new ReeveLink("/nowhere/reeve.sock", TimeSpan.FromSeconds(1), time);
        using var nodes = new TrustedNodes(link, TimeSpan.FromMinutes(60));
        nodes.Apply([Here, There, Beyond], KeyBans.None, isNewReeve: true);

        nodes.Apply([Here], KeyBans.None, isNewReeve: false, shutOut: [Beyond]);
        Assert.Equal((true, true, false), (nodes.MayCall(Here), nodes.MayCall(There), nodes.MayCall(Beyond)));
        await time.AdvanceAsync(TimeSpan.FromMinutes(50), TestContext.Current.CancellationToken);
        nodes.Apply([Here, Beyond], KeyBans.None, isNewReeve: false);
        nodes.Apply([Here], KeyBans.None, isNewReeve: false);
        Assert.Equal((true, true), (nodes.MayCall(There), nodes.MayCall(Beyond)));

        var isTold = false;
        nodes.Changed += () => isTold = true;
        await time.AdvanceAsync(TimeSpan.FromMinutes(20), TestContext.Current.CancellationToken);
        Assert.Equal((false, true, true), (nodes.MayCall(There), nodes.MayCall(Beyond), isTold));

        nodes.Apply([Here], KeyBans.None, isNewReeve: false, shutOut: [Beyond]);
        Assert.False(nodes.MayCall(Beyond));
    }

    /// <summary>In a large flock nobody fetched its key, and its calls were cut when the hold was over.</summary>
    [Fact]
    public async Task A_restarted_reeve_is_asked_for_the_nodes_of_those_who_are_connected()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var reeve = await ScriptedReeve.StartAsync(node);
        using var link = new ReeveLink(reeve.Socket, TimeSpan.FromSeconds(1), TimeProvider.System);
        using var nodes = new TrustedNodes(link, TimeSpan.FromHours(1));
        using var connections = new PeerConnections(nodes, ["web1_1"], TimeProvider.System);
        nodes.Apply([There], KeyBans.None, isNewReeve: true);
        await using var connection = new DefaultConnectionContext { RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, 4000) };
        var over = new TaskCompletionSource();
        var serving = connections.ServeAsync(connection, new PeerStatement("caller", [], "demo", There, default, 1, 1, 0), _ => over.Task);

        using var stop = new CancellationTokenSource();
        var watching = nodes.RunAsync(stop.Token);
        await Eventually.True(() => nodes.IsUnheard(There), "held for the new reeve");
        reeve.ShowOnlyWhenAsked(There);
        await Eventually.True(() => nodes.Contains(There) && !nodes.IsUnheard(There), "named by it");

        over.SetResult();
        await stop.CancelAsync();
        await Task.WhenAll(serving, watching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private static ReeveLink Link() => new("/nowhere/reeve.sock", TimeSpan.FromSeconds(1), TimeProvider.System);
}
