using System.Net.Sockets;
using Crux.Contracts.Instances;

namespace Crux.Gateway;

/// <summary>The sockets on which a gateway waits, in named groups. A successor gets them by the same names.</summary>
/// <remarks>Not thread-safe, except for <see cref="OpenConnections"/>.</remarks>
/// <param name="inherited">The sockets of the predecessor.</param>
/// <param name="dropped">Called for each connection that a listener has no room for.</param>
internal sealed class ListenerTable(Dictionary<string, Socket[]> inherited, Action? dropped = null)
{
    private readonly Dictionary<string, (Socket[] Sockets, CancellationTokenSource End, Task Running)> _groups = [];
    private int _open;

    /// <summary>The accepted connections that have not ended.</summary>
    public int OpenConnections => Volatile.Read(ref _open);

    public IEnumerable<(string Name, Socket[] Sockets)> All =>
        _groups.Select(group => (group.Key, group.Value.Sockets));

    public Socket[]? Find(string name) => _groups.GetValueOrDefault(name).Sockets;

    /// <summary>Serves a group unless it does already. Returns false if its sockets can't be opened now.</summary>
    /// <param name="serve">Runs until it is cancelled.</param>
    public async Task<bool> EnsureAsync(
        string name,
        Func<Task<Socket[]>> open,
        Func<Socket[], CancellationToken, Task> serve
    )
    {
        if (_groups.ContainsKey(name))
            return true;
        try
        {
            var sockets = inherited.Remove(name, out var old) ? old : await open();
            var end = new CancellationTokenSource();
            _groups[name] = (sockets, end, serve(sockets, end.Token));
            return true;
        }
        catch (Exception problem) when (problem is SocketException or IOException or InstanceRefusedException)
        {
            return false;
        }
    }

    /// <summary>Accepts until it is cancelled. The connections go on after that.</summary>
    public Task AcceptAsync(
        Socket listener,
        int maxOpen,
        Func<Socket, Task> serve,
        CancellationToken cancellationToken
    ) =>
        new Acceptor(listener) { Counted = change => Interlocked.Add(ref _open, change), Dropped = dropped }.RunAsync(
            maxOpen,
            serve,
            cancellationToken
        );

    /// <summary>Closes all groups but these.</summary>
    public async Task KeepOnlyAsync(IEnumerable<string> names)
    {
        foreach (var name in _groups.Keys.Except(names).ToList())
        {
            _groups.Remove(name, out var group);
            // First, because .NET shuts a socket down that is closed during a call, also for the other processes that have it.
            await group.End.CancelAsync();
            await group.Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            group.End.Dispose();
            Array.ForEach(group.Sockets, socket => socket.Dispose());
        }
        foreach (var socket in inherited.Values.SelectMany(sockets => sockets))
            socket.Dispose();
        inherited.Clear();
    }
}
