using System.Diagnostics.CodeAnalysis;
using System.Net;

namespace Crux.Services;

/// <summary>
/// Holds a connection back before its handshake while the key of the member that it comes from is fetched: in a large flock a node
/// knows the keys of few others, until it has to do with them. A handshake that fails costs more than this wait.
/// </summary>
/// <remarks>Thread-safe. Whoever connects from an address where no member lives waits for nothing, and leaves nothing behind.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose wait handle is never asked for has nothing to give back.")]
public sealed class PeerDoor(IGroupView view, Func<IReadOnlyList<NetAddress>, Task<int>> seek)
{
    /// <summary>Connections that wait at once; one more goes on as it is, and its node tries again.</summary>
    public const int MaxWaiting = 1_024;

    /// <summary>How long one waits: a round trip or two, and the second in which a large view is shown anew.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    /// <summary>Questions to the flock at once. It refuses what is too many, and an operator may have one too.</summary>
    public const int MaxSeeking = 16;

    private readonly SemaphoreSlim _seeking = new(MaxSeeking);
    private HostsOf _hosts = new(null, []);
    private int _waiting;

    /// <summary>Connections that wait now.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>Returns when a connection from <paramref name="remote"/> may go on to its handshake.</summary>
    public async ValueTask EnterAsync(EndPoint? remote, CancellationToken cancellation)
    {
        if (remote is not IPEndPoint { Address: var address } || IsKnown(view.Current, NetAddress.From(address, 0)))
            return;
        if (Interlocked.Increment(ref _waiting) <= MaxWaiting)
            await WaitAsync(NetAddress.From(address, 0), cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref _waiting);
    }

    /// <summary>The members at a host, once those whose keys are being fetched are known, or it has taken too long.</summary>
    public async Task<IReadOnlyList<NodeId>> MeetAsync(NetAddress host, CancellationToken cancellation)
    {
        await EnterAsync(host.ToEndPoint(), cancellation);
        return [.. view.Current.Members.Where(member => member.Address.WithPort(0) == host.WithPort(0)).Select(member => member.Id)];
    }

    private async Task WaitAsync(NetAddress host, CancellationToken cancellation)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        patience.CancelAfter(Patience);
        if (await SeekAsync(host, patience.Token) == 0)
            return;
        await foreach (var snapshot in view.WatchAsync(patience.Token))
        {
            if (IsKnown(snapshot, host))
                return;
        }
    }

    private async Task<int> SeekAsync(NetAddress host, CancellationToken cancellation)
    {
        await _seeking.WaitAsync(cancellation);
        try
        {
            return await seek([host]);
        }
        finally
        {
            _seeking.Release();
        }
    }

    // Of one host several nodes may come, on ports of their own: then one of them may have to try twice.
    private bool IsKnown(GroupSnapshot snapshot, NetAddress host)
    {
        if (!snapshot.IsPartial)
            return true;
        var hosts = _hosts;
        if (hosts.Snapshot != snapshot)
            _hosts = hosts = new HostsOf(snapshot, snapshot.Members.Select(member => member.Address.WithPort(0)).ToHashSet());
        return hosts.Hosts.Contains(host);
    }

    private sealed record HostsOf(GroupSnapshot? Snapshot, HashSet<NetAddress> Hosts);
}
