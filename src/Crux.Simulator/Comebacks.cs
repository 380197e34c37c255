using Crux.Machines.Flock.Membership;

namespace Crux.Simulator;

/// <summary>Counts how often a node that hears or says too little comes back into a healthy view that it has left, while it is still sick.</summary>
/// <remarks>Told of changes by all threads of a run, and of who is sick between their windows.</remarks>
internal sealed class Comebacks
{
    private readonly Lock _gate = new();
    private readonly HashSet<NetAddress> _sick = [];
    private readonly Dictionary<(int Reporter, NetAddress Subject), int> _times = [];

    /// <summary>The most of any such node in any view.</summary>
    public int Most { get; private set; }

    /// <summary>A node's own loss has changed.</summary>
    public void Examine(SimulatedNode node) => _ = node.IsOutcast ? _sick.Add(node.Address) : _sick.Remove(node.Address);

    public void Note(SimulatedNode reporter, in LifeChange change)
    {
        if (_sick.Count == 0 || reporter.IsOutcast || !_sick.Contains(change.Address))
            return;
        var pair = (reporter.Index, change.Address);
        lock (_gate)
        {
            if (!change.IsLive)
                _times.TryAdd(pair, 0);
            else if (change.LivedBefore is null && _times.ContainsKey(pair))
                Most = Math.Max(Most, ++_times[pair]);
        }
    }
}
