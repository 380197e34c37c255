using Crux.Client.Connect;
using Crux.Client.Hosting;
using Crux.Listening.Tests;
using Microsoft.AspNetCore.Connections;

namespace Crux.Client.Tests.Hosting;

public sealed class PeerConnectionsTests
{
    private static readonly NodeId There = new(2, 2);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_connection_that_is_over_and_not_read_is_one_of_its_callers_until_it_is_cut_with_its_node()
    {
        using var link = new ReeveLink("/nowhere/reeve.sock", TimeSpan.FromSeconds(1), TimeProvider.System);
        using var nodes = new TrustedNodes(link, TimeSpan.FromHours(1));
        using var connections = new PeerConnections(nodes, ["web1_1"], TimeProvider.System);
        nodes.Apply([There], KeyBans.None, isNewReeve: true);
        var caller = new PeerStatement("caller", [], "demo", There, default, 1, 1, 0);
        var over = new TaskCompletionSource();
        var others = Enumerable.Range(1, PeerConnections.MaxPerCaller - 1).Select(_ => connections.ServeAsync(new DefaultConnectionContext(), caller, _ => over.Task)).ToList();
        using var unread = await UnreadConnection.OpenAsync(Cancel);
        await connections.ServeAsync(unread.Accepted, caller, _ => Task.CompletedTask);
        var closing = unread.CloseAsync(Cancel);
        Assert.False(await IsServedAsync());

        nodes.Apply([], KeyBans.None, isNewReeve: false, shutOut: [There]);
        await closing;

        nodes.Apply([There], KeyBans.None, isNewReeve: false);
        Assert.True(await IsServedAsync());
        over.SetResult();
        await Task.WhenAll(others);

        async Task<bool> IsServedAsync()
        {
            var isServed = false;
            await connections.ServeAsync(new DefaultConnectionContext(), caller, _ => Task.FromResult(isServed = true));
            return isServed;
        }
    }
}
