using Crux.Plumbing;

namespace Crux.Pastiche.Swarm;

/// <summary>The neighbours of one download: a running exchange with each, and why others were dropped.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="exchange">Pulls from one neighbour until it fails or the download ends.</param>
internal sealed class NeighbourSet(string selfId, Func<Holder, Task<NeighbourSet.Failure?>> exchange)
{
    /// <summary>Failures in a row after which a node is not tried again.</summary>
    private const int MaxTries = 3;

    /// <summary>Places beyond <see cref="SwarmRoster.MaxNeighbours"/> for holders that a stalled download has looked up.</summary>
    private const int PlacesForHolders = 8;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Task> _running = [];
    private readonly Dictionary<string, (int Tries, string Text)> _failures = [];
    private bool _isClosed;

    /// <summary>Raised when an exchange ends.</summary>
    public ChangeSignal Changed { get; } = new();

    public int Count
    {
        get
        {
            lock (_gate)
                return _running.Count;
        }
    }

    /// <summary>A sentence for each node that failed, with the wrong ones first.</summary>
    public List<string> ListFailures()
    {
        lock (_gate)
            return [.. _failures.Values.OrderByDescending(it => it.Tries).Select(it => it.Text)];
    }

    /// <summary>Starts exchanges, as far as there is room. Returns whether any of the nodes is still worth trying.</summary>
    public bool Meet(IEnumerable<Holder> nodes, bool areHolders = false)
    {
        lock (_gate)
        {
            var usable = nodes
                .Where(node => node.NodeId != selfId && _failures.GetValueOrDefault(node.NodeId).Tries < MaxTries)
                .Take(SwarmRoster.Given)
                .ToList();
            foreach (var node in usable)
            {
                if (
                    !_isClosed
                    && !_running.ContainsKey(node.NodeId)
                    && _running.Count < SwarmRoster.MaxNeighbours + (areHolders ? PlacesForHolders : 0)
                )
                    _running[node.NodeId] = Task.Run(() => RunAsync(node));
            }
            return usable.Count > 0;
        }
    }

    /// <summary>Forgets the failures of a node that has delivered a piece.</summary>
    public void Clear(Holder node)
    {
        lock (_gate)
            _failures.Remove(node.NodeId);
    }

    /// <summary>Notes why a node can't serve, although no exchange with it ran.</summary>
    public void AddFailure(Holder node, string reason)
    {
        lock (_gate)
            _failures[node.NodeId] = (MaxTries - 1, $"{node.Name}: {reason}");
    }

    /// <summary>Takes no more neighbours, and waits for the exchanges, which the caller has cancelled.</summary>
    public Task CloseAsync()
    {
        lock (_gate)
        {
            _isClosed = true;
            return Task.WhenAll(_running.Values);
        }
    }

    private async Task RunAsync(Holder node)
    {
        var failure = await exchange(node);
        lock (_gate)
        {
            _running.Remove(node.NodeId);
            if (failure is not null)
                _failures[node.NodeId] = (
                    failure.IsFinal ? int.MaxValue : _failures.GetValueOrDefault(node.NodeId).Tries + 1,
                    $"{node.Name}: {failure.Reason}"
                );
        }
        Changed.Raise();
    }

    /// <param name="IsFinal">The node is not tried again in this download.</param>
    public sealed record Failure(string Reason, bool IsFinal = false);
}
