using System.Net;
using System.Net.Sockets;
using Crux.Backups.Storage;

namespace Crux.Backups.Volumes;

/// <summary>A loopback port that leads to the repository, as the leader serves it to one job of this node.</summary>
internal sealed class LeaderRelay : IAsyncDisposable
{
    /// <summary>Further connections are closed. restic opens about five.</summary>
    private const int MaxConnections = 32;

    private readonly BackupPeers.BackupPeersClient _leader;
    private readonly string _token;
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _end = new();
    private readonly Task _accepting;

    public LeaderRelay(BackupPeers.BackupPeersClient leader, string token)
    {
        _leader = leader;
        _token = token;
        _listener.Start();
        _accepting = AcceptAsync();
    }

    /// <summary>Called whenever a part of an answer arrives.</summary>
    public Action? Received { get; set; }

    /// <summary>For restic. It holds a password, without which no other user of this machine gets an answer.</summary>
    public string Repository => $"rest:http://{ResticServer.User}:{_token}@{_listener.LocalEndpoint}/";

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _end.Dispose();
    }

    private async Task AcceptAsync()
    {
        List<Task> open = [];
        try
        {
            while (true)
            {
                var socket = await _listener.AcceptSocketAsync(_end.Token);
                open.RemoveAll(relay => relay.IsCompleted);
                if (open.Count < MaxConnections)
                    open.Add(RelayAsync(socket));
                else
                    socket.Dispose();
            }
        }
        finally
        {
            await Task.WhenAll(open);
        }
    }

    private async Task RelayAsync(Socket socket)
    {
        // After a failure, restic finds its connection closed and tries again.
        using (socket)
            await CallAsync(socket).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task CallAsync(Socket socket)
    {
        using var call = _leader.Tunnel(cancellationToken: _end.Token);
        await call.RequestStream.WriteAsync(new TunnelPart { Token = _token }, _end.Token);
        await Tunnels.RelayAsync(socket, call.ResponseStream, call.RequestStream, () => Received?.Invoke(), _end.Token);
    }
}
