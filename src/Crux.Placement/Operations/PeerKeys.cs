using System.Net;
using Crux.Scheduling;
using Crux.Services;

namespace Crux.Placement.Operations;

/// <summary>Finds the members that instances run on, and fetches only their keys if the node's view is partial.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class PeerKeys(IGroupView view, IPeers peers, TimeProvider time)
{
    /// <summary>A key normally takes one round trip. After this time the reader is told that it has not come.</summary>
    public static readonly TimeSpan KeyLimit = TimeSpan.FromSeconds(20);

    /// <summary>How often the keys that are still missing are asked for again.</summary>
    public static readonly TimeSpan SeekPeriod = TimeSpan.FromSeconds(2);

    private readonly HashSet<InstanceState> _waiting = new(ReferenceEqualityComparer.Instance);
    private long _soughtAt;

    /// <summary>Asks for the keys of these instances' nodes, in one question. Call it before <see cref="FindAsync"/>.</summary>
    public void Seek(IEnumerable<InstanceState> instances)
    {
        var current = view.Current;
        var hosts = instances
            .Where(instance =>
                current.MayBeUnnamed(FollowedNodes.NodeOf(instance)) && IPAddress.IsValid(instance.Address)
            )
            .Select(instance => NetAddress.From(IPAddress.Parse(instance.Address), 0))
            .ToList();
        if (hosts.Count > 0)
            peers.Seek(hosts, everybody: false);
    }

    /// <summary>Null if the node is away.</summary>
    /// <exception cref="IOException">It may be healthy, but its key has not come.</exception>
    public async Task<Member?> FindAsync(InstanceState instance, CancellationToken cancellationToken)
    {
        var id = FollowedNodes.NodeOf(instance);
        // A partial view can't tell a node that has left from one whose key is missing. Proctor knows whether it is connected.
        var limit = instance.State is InstanceStates.Unknown or InstanceStates.Stopped ? SeekPeriod : KeyLimit;
        lock (_waiting)
            _waiting.Add(instance);
        try
        {
            for (var waited = SeekPeriod; !await WaitForKeyAsync(id, cancellationToken); waited += SeekPeriod)
            {
                if (waited < limit)
                    SeekAgain();
                else if (instance.State == InstanceStates.Unknown)
                    return null;
                else
                    throw new IOException(
                        $"The key of {instance.Node} has not reached this node yet, so its logs are missing. Try again."
                    );
            }
            return view.Current.Find(id);
        }
        finally
        {
            lock (_waiting)
                _waiting.Remove(instance);
        }
    }

    // For all who wait at once, because the flock takes only 64 questions at a time.
    private void SeekAgain()
    {
        lock (_waiting)
        {
            if (time.GetElapsedTime(_soughtAt) < SeekPeriod / 2)
                return;
            _soughtAt = time.GetTimestamp();
            Seek(_waiting);
        }
    }

    private async Task<bool> WaitForKeyAsync(NodeId id, CancellationToken cancellationToken)
    {
        if (!view.Current.MayBeUnnamed(id))
            return true;
        using var period = new CancellationTokenSource(SeekPeriod, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, period.Token);
        try
        {
            await view.WatchAsync(limit.Token).AnyAsync(next => !next.MayBeUnnamed(id), limit.Token);
            return true;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }
}
