using System.Collections;
using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>The nodes of one plan, numbered in the order of their names, and what is reserved on each.</summary>
internal sealed class NodeTable
{
    /// <summary>Further sets are computed each time.</summary>
    private const int MaxKnownSets = 4_096;

    private readonly PlanNode[] _nodes;
    private readonly Dictionary<NodeId, int> _indexes;
    private readonly Dictionary<string, BitArray> _knownSets = [];
    private readonly long[] _cpuMillis;
    private readonly long[] _memoryBytes;
    private readonly long[] _diskBytes;
    private readonly Dictionary<(int Node, int Port), int> _ports = [];

    public NodeTable(IReadOnlyList<PlanNode> nodes)
    {
        _nodes = [.. nodes.OrderBy(node => node.Name, StringComparer.Ordinal).ThenBy(node => node.Id)];
        _indexes = _nodes.Index().ToDictionary(it => it.Item.Id, it => it.Index);
        (_cpuMillis, _memoryBytes, Load) = (new long[Count], new long[Count], new int[Count]);
        _diskBytes = new long[Count];
        var racks = _nodes.Select(node => node.Rack).Distinct().Index().ToDictionary(it => it.Item, it => it.Index);
        (RackOf, RackCount) = ([.. _nodes.Select(node => racks[node.Rack])], racks.Count);
        Active = new([.. _nodes.Select(node => !node.IsDraining)]);
    }

    private NodeTable(NodeTable other, BitArray active)
    {
        _nodes = other._nodes;
        _indexes = other._indexes;
        _cpuMillis = [.. other._cpuMillis];
        _memoryBytes = [.. other._memoryBytes];
        _diskBytes = [.. other._diskBytes];
        _ports = new(other._ports);
        Load = [.. other.Load];
        RackOf = other.RackOf;
        RackCount = other.RackCount;
        Active = active;
    }

    public IReadOnlyList<PlanNode> All => _nodes;

    /// <summary>The nodes that are not draining. Callers must not change it.</summary>
    public BitArray Active { get; }

    /// <summary>The members of each horde's set, which all of its services share.</summary>
    public Dictionary<NodeSet, BitArray> ChosenSets { get; } = new(ReferenceEqualityComparer.Instance);

    public int Count => _nodes.Length;

    public int RackCount { get; }

    /// <summary>The number of each node's rack. Nodes without a rack share one.</summary>
    public int[] RackOf { get; }

    /// <summary>How many instances each node has, of all services.</summary>
    public int[] Load { get; }

    public PlanNode this[int node] => _nodes[node];

    public NodeTable Copy() => new(this, Active);

    /// <summary>A copy in which a node counts as draining.</summary>
    public NodeTable CopyWithout(NodeId node) => new(this, new BitArray(Active) { [IndexOf(node)] = false });

    /// <summary>A set that depends only on the nodes' attributes, and that many services may name.</summary>
    /// <param name="key">The same for equal sets, and only for those.</param>
    public BitArray Recall(string key, Func<BitArray> compute)
    {
        if (_knownSets.TryGetValue(key, out var members))
            return members;
        return _knownSets.Count < MaxKnownSets ? _knownSets[key] = compute() : compute();
    }

    public bool Has(NodeId id) => _indexes.ContainsKey(id);

    public int IndexOf(NodeId id) => _indexes[id];

    /// <summary>Reserves what <paramref name="sign"/> instances need. A negative number releases it.</summary>
    public void Reserve(int node, ProgramSettings program, int sign)
    {
        Load[node] += sign;
        _cpuMillis[node] += (long)sign * program.BookedCpuMillis;
        _memoryBytes[node] += sign * program.BookedMemoryBytes;
        _diskBytes[node] += sign * program.DiskBytes;
        foreach (var port in program.FixedPorts)
            _ports[(node, port)] = _ports.GetValueOrDefault((node, port)) + sign;
    }

    /// <summary>What a node lacks for one more instance; null if it fits.</summary>
    public string? FindShortage(int node, ProgramSettings program)
    {
        if (Load[node] >= _nodes[node].MaxInstances)
            return $"the node has its limit of {_nodes[node].MaxInstances} instances";
        if (program.BookedCpuMillis > 0 && _cpuMillis[node] + program.BookedCpuMillis > _nodes[node].CpuMillis)
            return "not enough free cpu";
        if (program.BookedMemoryBytes > 0 && _memoryBytes[node] + program.BookedMemoryBytes > _nodes[node].MemoryBytes)
            return "not enough free memory";
        if (program.DiskBytes > 0 && _diskBytes[node] + program.DiskBytes > _nodes[node].Disk.ReservableBytes)
            return "not enough unreserved disk";
        foreach (var port in program.FixedPorts)
        {
            if (_ports.GetValueOrDefault((node, port)) > 0)
                return $"port {port} is taken";
        }
        return null;
    }
}
