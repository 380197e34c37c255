using System.Net;
using System.Net.Sockets;

namespace Crux.Daemon.Tests;

public sealed class FileLimitTests : IDisposable
{
    private readonly DaemonFiles _files = new();
    private readonly List<Socket> _strangers = [];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Strangers_get_no_more_connections_than_the_process_can_spare()
    {
        const int Places = 100;
        await using var fulcrum = FulcrumProcess.StartWithFileLimit(512 + Places, _files.Directory, _files.Flags("run", 1));
        await fulcrum.Says("Step services is done");
        var before = fulcrum.Sockets;

        // From several addresses, each within its share of handshakes.
        for (var i = 0; i < 3 * Places; i++)
        {
            _strangers.Add(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
            _strangers[i].Bind(new IPEndPoint(IPAddress.Parse(_files.AddressOf(2 + (i % 5))), 0));
            await _strangers[i].ConnectAsync(IPAddress.Parse(_files.AddressOf(1)), 23123, Cancel);
        }
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        using var patience = new CancellationTokenSource(FulcrumProcess.Patience);
        while (fulcrum.Sockets - before < Places / 2)
            await timer.WaitForNextTickAsync(patience.Token);

        Assert.InRange(fulcrum.Sockets - before, 0, Places + 10);
        fulcrum.Signal("TERM");
        Assert.Equal(0, await fulcrum.Exit());
    }

    public void Dispose()
    {
        _strangers.ForEach(stranger => stranger.Dispose());
        _files.Dispose();
    }
}
