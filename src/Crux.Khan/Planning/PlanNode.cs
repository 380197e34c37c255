using System.Globalization;
using Crux.Contracts.Instances;

namespace Crux.Khan.Planning;

/// <summary>A node as the planner sees it.</summary>
/// <param name="CpuMillis">What its instances may reserve in all, in thousandths of a core.</param>
/// <param name="MemoryBytes">The same for memory.</param>
public sealed record PlanNode(
    NodeId Id,
    string Name,
    string Rack,
    int CpuMillis,
    long MemoryBytes,
    IReadOnlyDictionary<string, string> Attributes
)
{
    /// <summary>What a node needs for <see cref="CanKeepReplicas"/>, as messages name it.</summary>
    public const string ReplicaTools = $"the kernel's drbd module and '{Contracts.Instances.ReplicaTools.Install}'";

    /// <summary>Whether it can keep one of a volume's two copies.</summary>
    public bool CanKeepReplicas => Attributes.ContainsKey(NodeNeeds.Replicas);

    /// <summary>A draining node is in no set, so nothing is planned on it.</summary>
    public bool IsDraining { get; init; }

    /// <summary>Its size and free space.</summary>
    public DiskSpace Disk { get; init; }

    /// <summary>The most instances that it takes.</summary>
    public int MaxInstances { get; init; } = int.MaxValue;

    /// <summary>The value of an attribute, the built-in ones included; null if the node lacks it.</summary>
    public string? ValueOf(string key) =>
        key switch
        {
            "name" or "node" => Name,
            "rack" => Rack.Length > 0 ? Rack : null,
            "memory" => MemoryBytes.ToString(CultureInfo.InvariantCulture),
            _ => Attributes.GetValueOrDefault(key),
        };
}
