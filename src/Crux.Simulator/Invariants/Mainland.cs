using Crux.Machines;

namespace Crux.Simulator.Invariants;

/// <summary>
/// Whom the cuts of late have left together, in a part of half the world or more. Nothing came between those, so no cut excuses an eviction
/// among them. On an island one may be true hearsay: the others have evicted all who live there.
/// </summary>
internal sealed class Mainland(IReadOnlyList<SimulatedNode> nodes)
{
    // Equal for nodes that every cut treated alike.
    private ulong[] _sides = [];
    private HashSet<ulong> _large = [];

    /// <summary>Cuts so far are long past.</summary>
    public void Forget() => _sides = new ulong[nodes.Count];

    public void Cut(IEnumerable<int> from, IEnumerable<int> to)
    {
        var (senders, receivers) = (from.ToHashSet(), to.ToHashSet());
        for (var node = 0; node < _sides.Length; node++)
            _sides[node] = Mix.Two(_sides[node], (senders.Contains(node) ? 1UL : 0) | (receivers.Contains(node) ? 2UL : 0));
        _large = [.. _sides.CountBy(side => side).Where(side => 2 * side.Value >= _sides.Length).Select(side => side.Key)];
    }

    /// <summary>Whether two nodes are in one such part; never one that was added since the first cut.</summary>
    public bool Holds(int one, int other) => Math.Max(one, other) < _sides.Length && _sides[one] == _sides[other] && _large.Contains(_sides[one]);
}
