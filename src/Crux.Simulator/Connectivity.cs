using System.Collections;
using Crux.Simulator.Scenarios;

namespace Crux.Simulator;

/// <summary>Who can send to whom. One direction may be cut without the other.</summary>
internal sealed class Connectivity
{
    /// <summary>Cuts at once; a script that makes more has forgotten to heal.</summary>
    public const int MaxCuts = 4_096;

    private readonly List<(BitArray From, BitArray To)> _cuts = [];
    private long _version;
    private long _boots;

    /// <summary>Whether anything is cut.</summary>
    public bool IsCut => _cuts.Count > 0;

    /// <summary>Grows with everything that may change which parts the world falls into.</summary>
    public long Version => VersionButForBoots + Volatile.Read(ref _boots);

    /// <summary>The same, but not when a node starts.</summary>
    public long VersionButForBoots => Volatile.Read(ref _version);

    public void Cut(IEnumerable<int> from, IEnumerable<int> to)
    {
        if (_cuts.Count == MaxCuts)
            throw new ScenarioException($"A run has at most {MaxCuts} cuts at once, and a partition is two: heal in between.");
        Touch();
        _cuts.Add((SetOf(from), SetOf(to)));
    }

    /// <summary>Puts a new node on the side of every cut on which another is.</summary>
    public void PutBeside(int node, int other)
    {
        foreach (var side in _cuts.SelectMany(cut => new[] { cut.From, cut.To }).Where(side => Holds(side, other)))
            Add(side, node);
        Touch();
    }

    public void Heal()
    {
        _cuts.Clear();
        Touch();
    }

    /// <summary>A node has started. For any thread.</summary>
    public void NoteBoot() => Interlocked.Increment(ref _boots);

    /// <summary>A node woke, went, or became another's business. For any thread.</summary>
    public void Touch() => Interlocked.Increment(ref _version);

    public bool Carries(int from, int to)
    {
        foreach (var cut in _cuts)
        {
            if (from != to && Holds(cut.From, from) && Holds(cut.To, to))
                return false;
        }
        return true;
    }

    public bool Connects(int one, int other) => Carries(one, other) && Carries(other, one);

    /// <summary>Equal for nodes that every cut treats alike.</summary>
    public ulong ClassOf(int node)
    {
        var hash = 0UL;
        foreach (var cut in _cuts)
            hash = Machines.Mix.Two(hash, (Holds(cut.From, node) ? 1UL : 0) | (Holds(cut.To, node) ? 2UL : 0));
        return hash;
    }

    private static bool Holds(BitArray set, int node) => node < set.Length && set[node];

    private static BitArray SetOf(IEnumerable<int> nodes)
    {
        var set = new BitArray(0);
        foreach (var node in nodes)
            Add(set, node);
        return set;
    }

    private static void Add(BitArray set, int node)
    {
        if (node >= set.Length)
            set.Length = Math.Max(node + 1, set.Length * 2);
        set[node] = true;
    }
}
