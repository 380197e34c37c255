using Crux.Machines.Flock;

namespace Crux.Simulator.Invariants;

/// <summary>What must hold at rest: one view and one leader in each part of the world whose nodes can hear each other.</summary>
internal sealed class RestInvariants(IReadOnlyList<SimulatedNode> nodes, NodeTable<FlockDigest> digests, Connectivity links)
{
    private long _version = -1;
    private List<List<int>> _parts = [];

    // What each node was when it was last looked at; null where it did not count. While thousands boot, only those that did are looked at again.
    private readonly List<(int Flock, int Wire, ulong Class)?> _kinds = [];
    private long _kindsVersion = -1;
    private int _leader;

    /// <summary>What keeps the world from rest; null at rest.</summary>
    /// <param name="evenInDoubt">Whether a view that is not settled counts as at rest.</param>
    public string? Unrest(bool evenInDoubt)
    {
        foreach (var part in Parts())
        {
            if (UnrestOf(part, evenInDoubt) is { } unrest)
                return unrest;
        }
        return null;
    }

    /// <summary>How far a part of <see cref="Parts"/> is from one view.</summary>
    public Standing StandingOf(List<int> part)
    {
        var first = digests[part[0]];
        var (full, same, isAgreed) = (0, 0, true);
        foreach (var node in part)
        {
            ref readonly var digest = ref digests[node];
            full += digest.Reachable == part.Count ? 1 : 0;
            same += digest.View == first.View ? 1 : 0;
            isAgreed = isAgreed && digest.Leader == first.Leader;
        }
        var leader = isAgreed ? first.Leader : null;
        return new Standing(full, full == part.Count && same == part.Count, leader is { } it && Holds(part, it) ? leader : null, leader is { } its && IsFenced(part, its));
    }

    /// <summary>The numbers of running nodes of one flock that can hear each other, directly or by way of others; outcasts left out.</summary>
    public List<List<int>> Parts()
    {
        if (_version != links.Version)
            (_version, _parts) = (links.Version, FindParts());
        return _parts;
    }

    private bool IsFenced(List<int> part, NodeId leader)
    {
        var (fence, isHeld) = (nodes[part[0]].Fence, false);
        foreach (var number in part)
        {
            if (nodes[number].Fence is not { } its || its.Lineage != fence?.Lineage || its.Term != fence?.Term || its.Leader != leader)
                return false;
            isHeld |= its.IsMine && nodes[number].Id == leader;
        }
        return isHeld;
    }

    // Mostly it is who it was the last time, and the memory of the others is far away.
    private bool Holds(List<int> part, NodeId id)
    {
        if (_leader >= 0 && _leader < part.Count && nodes[part[_leader]].Id == id)
            return true;
        _leader = part.FindIndex(node => nodes[node].Id == id);
        return _leader >= 0;
    }

    private void LookAtKinds()
    {
        if (_kindsVersion != links.VersionButForBoots)
            _kinds.Clear();
        _kindsVersion = links.VersionButForBoots;
        for (var number = 0; number < nodes.Count; number++)
        {
            if (number == _kinds.Count)
                _kinds.Add(KindOf(nodes[number]));
            else if (_kinds[number] is null && digests[number].Size > 0)
                _kinds[number] = KindOf(nodes[number]);
        }
    }

    private (int, int, ulong)? KindOf(SimulatedNode node) => node.IsRunning && !node.IsOutcast ? (node.Flock, node.Wire, links.ClassOf(node.Index)) : null;

    private List<List<int>> FindParts()
    {
        LookAtKinds();
        var byKind = new SortedDictionary<(int Flock, int Wire, ulong Class), List<int>>();
        // Mostly there is one kind.
        (int, int, ulong)? last = null;
        List<int>? same = null;
        for (var number = 0; number < nodes.Count; number++)
        {
            if (_kinds[number] is not { } kind)
                continue;
            if (kind != last && !byKind.TryGetValue(kind, out same))
                byKind.Add(kind, same = new(byKind.Count == 0 ? nodes.Count : 0));
            last = kind;
            same!.Add(number);
        }
        var parts = new List<List<int>>();
        var kinds = byKind.Values.ToList();
        // Nodes that all cuts treat alike hear each other or don't, all of them: a few kinds stand for thousands of nodes.
        while (kinds.Count > 0)
        {
            var joined = new List<List<int>> { kinds[0] };
            kinds.RemoveAt(0);
            for (var i = 0; i < joined.Count; i++)
            {
                foreach (var other in kinds.Where(kind => AreTogether(nodes[kind[0]], nodes[joined[i][0]])).ToList())
                {
                    joined.Add(other);
                    kinds.Remove(other);
                }
            }
            if (joined is [{ Count: > 1 } only] && !links.Connects(only[0], only[1]))
                parts.AddRange(only.Select(node => new List<int> { node }));
            else
                parts.Add(joined is [var one] ? one : [.. joined.SelectMany(kind => kind)]);
        }
        return parts;
    }

    private bool AreTogether(SimulatedNode one, SimulatedNode other) => one.Flock == other.Flock && one.Wire == other.Wire && links.Connects(one.Index, other.Index);

    private string? UnrestOf(List<int> part, bool evenInDoubt)
    {
        var (head, first) = (nodes[part[0]], digests[part[0]]);
        foreach (var number in part)
        {
            var node = nodes[number];
            ref readonly var digest = ref digests[number];
            if (digest.Reachable != part.Count)
                return $"{node.Name} reaches {digest.Reachable} of {part.Count} nodes";
            if (!links.IsCut && digest.Size != part.Count)
                return $"{node.Name} holds {digest.Size - part.Count} for unreachable";
            if (digest.View != first.View && (!links.IsCut || node.Machine!.ReachableHash != head.Machine!.ReachableHash))
                return $"{node.Name} and {head.Name} differ on who is there";
            if (!digest.IsSettled && !evenInDoubt && !links.IsCut)
                return $"{node.Name} is not settled";
            if (digest.Leader is null || digest.Leader != first.Leader)
                return $"{node.Name} follows {digest.Leader?.Brief ?? "nobody"}, and {head.Name} {first.Leader?.Brief ?? "nobody"}";
        }
        if (!Holds(part, first.Leader!.Value))
            return $"{head.Name} follows one who is not there";
        return null;
    }
}
