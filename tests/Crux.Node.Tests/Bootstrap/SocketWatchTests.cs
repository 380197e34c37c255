using Crux.Node.Tests.Flock;

namespace Crux.Node.Tests.Bootstrap;

public sealed class SocketWatchTests : IAsyncDisposable
{
    private readonly LoopbackFlock _flock = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_node_whose_socket_was_removed_ends_and_the_next_start_makes_another()
    {
        using var logs = new CollectedLogs();
        var options = _flock.Options(1);
        await using (var node = new CruxNode(options, logs, new MonotonicClock(new HastyTime())))
        {
            await node.StartAsync(Cancel);
            File.Delete(options.Socket);
            var lost = await Assert.ThrowsAsync<IOException>(() => node.Completion.WaitAsync(Eventually.Patience, Cancel));
            Assert.Contains(options.Socket, lost.Message, StringComparison.Ordinal);
            Assert.Contains($"Error 4110 {lost.Message}", logs.Lines);
        }
        await using var again = new CruxNode(options, logs);
        await again.StartAsync(Cancel);
        Assert.True(File.Exists(options.Socket));
    }

    public ValueTask DisposeAsync() => _flock.DisposeAsync();
}
