using System.Collections.Frozen;
using System.Net;
using Crux.Protos;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Client.Connect;

/// <summary>
/// The nodes whose statements count, and which of these don't. The last known set is kept while the reeve is away, and a restarted reeve, which at first
/// knows itself alone, takes nobody away before the hold has passed. Who calls from a node that left is let in as long. Thread-safe.
/// </summary>
internal sealed class TrustedNodes(ReeveLink link, TimeSpan hold) : IDisposable
{
    // Less than a caller waits for its connection: where the local node hangs, those who are known already must still get in.
    private static readonly TimeSpan MeetingLimit = TimeSpan.FromSeconds(2);

    // Timers count coarser than the clock.
    private static readonly TimeSpan ShortestWait = TimeSpan.FromMilliseconds(1);

    private readonly Lock _lock = new();
    private readonly long _start = link.Time.GetTimestamp();
    private readonly HeldNodes _unheard = new(hold);
    private readonly HeldNodes _left = new(hold);
    private volatile FrozenSet<NodeId> _told = FrozenSet<NodeId>.Empty;
    private ITimer? _aging;
    private volatile FrozenSet<NodeId> _shutOut = FrozenSet<NodeId>.Empty;
    private volatile FrozenSet<NodeId> _callers = FrozenSet<NodeId>.Empty;
    private volatile FrozenSet<NodeId>? _current;
    private volatile bool _isPartial;
    private volatile string _flockUuid = "";

    /// <summary>Raised after a change, outside the lock.</summary>
    public event Action? Changed;

    /// <summary>Null until a reeve has answered for the first time.</summary>
    public FrozenSet<NodeId>? Current => _current;

    /// <summary>The keys that an operator took back.</summary>
    public KeyBans Bans { get; private set; } = KeyBans.None;

    /// <summary>The sealed flock that the nodes are of; empty if there is none.</summary>
    public string FlockUuid => _flockUuid;

    /// <summary>False where the node is unknown, and where nothing is known yet.</summary>
    public bool Contains(NodeId node) => _current?.Contains(node) ?? false;

    /// <summary>Whether the flock has said that this node is not part of it.</summary>
    public bool IsGone(NodeId node) => _current is { } known && !known.Contains(node);

    /// <summary>Whether it counts only for the hold: a restarted reeve has not named it yet.</summary>
    public bool IsUnheard(NodeId node) => Contains(node) && !_told.Contains(node);

    /// <summary>Whether an operator shut it out: then what it vouches for is not to be talked to, even where it answers.</summary>
    public bool IsShutOut(NodeId node) => _shutOut.Contains(node);

    /// <summary>
    /// Whether processes that it vouches for may call. One that left a moment ago may be having its daemon restarted, and they know nothing of that; one
    /// that was shut out has no such time.
    /// </summary>
    public bool MayCall(NodeId node) => _callers.Contains(node);

    /// <summary>
    /// Comes to know the nodes at an address before somebody from there is judged. A large flock's node knows the keys of few others until it has to do with
    /// them; in a small one this does nothing.
    /// </summary>
    public async ValueTask MeetAsync(EndPoint? remote, CancellationToken cancellation)
    {
        if (!_isPartial || remote is not IPEndPoint { Address: var address })
            return;
        try
        {
            var reply = await link.Reeve.MeetAsync(
                new MeetRequest { Address = NetAddress.From(address, 0).ToIPAddress().ToString() }, deadline: DateTime.UtcNow + MeetingLimit, cancellationToken: cancellation);
            Meet(Read(reply.NodeIds));
        }
        catch (Exception unanswered) when (unanswered is RpcException or OperationCanceledException or ObjectDisposedException)
        {
            // Judged by what is known, then.
        }
    }

    public Task RunAsync(CancellationToken stop) => link.KeepAsync(WatchAsync, link.ReportDown, stop);

    public void Dispose()
    {
        lock (_lock)
            _aging?.Dispose();
    }

    internal void Apply(IEnumerable<NodeId> nodes, KeyBans bans, bool isNewReeve, IEnumerable<NodeId>? shutOut = null, string flockUuid = "")
    {
        lock (_lock)
        {
            var now = link.Time.GetElapsedTime(_start);
            // Before the nodes: who is let in for the first time must find them.
            Bans = bans;
            _flockUuid = flockUuid;
            var told = nodes.ToFrozenSet();
            _shutOut = (shutOut ?? []).Except(told).ToFrozenSet();
            if (isNewReeve && _current is { } before)
                _unheard.Hold(before, now);
            // Once it has named one, its word counts: also that this one has left.
            _unheard.Release(told.Concat(_shutOut));
            _left.Hold(_told.Except(told), now);
            _left.Release(told.Concat(_shutOut));
            _told = told;
            Settle(now);
        }
        Changed?.Invoke();
    }

    // Told of by the next answer as well; who connects can't wait for that.
    private void Meet(IEnumerable<NodeId> nodes)
    {
        lock (_lock)
        {
            var unknown = nodes.Where(node => !_told.Contains(node)).Except(_shutOut).ToList();
            if (unknown.Count == 0)
                return;
            _told = _told.Union(unknown).ToFrozenSet();
            _unheard.Release(unknown);
            _left.Release(unknown);
            Settle(link.Time.GetElapsedTime(_start));
        }
        Changed?.Invoke();
    }

    private void Age()
    {
        lock (_lock)
            Settle(link.Time.GetElapsedTime(_start));
        Changed?.Invoke();
    }

    private void Settle(TimeSpan now)
    {
        _unheard.Age(now);
        _left.Age(now);
        var current = _unheard.IsEmpty ? _told : _told.Union(_unheard.All).ToFrozenSet();
        _callers = _left.IsEmpty ? current : current.Union(_left.All).ToFrozenSet();
        _current = current;
        if (_unheard.IsEmpty && _left.IsEmpty)
            return;
        var next = (_unheard.Due < _left.Due ? _unheard.Due : _left.Due) - now;
        _aging ??= link.Time.CreateTimer(_ => Age(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _aging.Change(next > ShortestWait ? next : ShortestWait, Timeout.InfiniteTimeSpan);
    }

    private async Task WatchAsync(CancellationToken stop)
    {
        using var call = link.Reeve.WatchNodes(new WatchNodesRequest(), cancellationToken: stop);
        var isNewReeve = true;
        await foreach (var reply in call.ResponseStream.ReadAllAsync(stop))
        {
            _isPartial = reply.IsPartial;
            Apply(Read(reply.NodeIds), reply.BansUnknown ? Bans : KeyBans.Of(reply.Bans), isNewReeve, Read(reply.ShutOutIds), reply.FlockUuid);
            if (isNewReeve)
                link.ReportUp();
            isNewReeve = false;
        }
        throw new IOException("fulcrum ended its answer");
    }

    private static IEnumerable<NodeId> Read(IEnumerable<ByteString> ids) => ids.Where(id => id.Length == NodeId.SizeBytes).Select(id => NodeId.Read(id.Span));
}
