using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Picket;
using Crux.Scheduling.Nodes;
using Google.Protobuf;

namespace Crux.Scheduling.Volumes;

/// <summary>Which node each volume is bound to, at one step of proctor. An instance starts only after its binding is stored, so no later proctor gives it an empty volume elsewhere.</summary>
internal sealed class VolumeBook
{
    private const uint Version = 1;

    private readonly IReadOnlyDictionary<NodeId, NodeRecord> _nodes;
    private readonly Dictionary<VolumeId, VolumeBinding> _bindings = [];
    private readonly Dictionary<(VolumeId Id, NodeId Node), string> _reported = [];
    private readonly Dictionary<(string Service, int Index), (NodeId Node, string Rule)> _homes = [];
    private readonly HashSet<(VolumeId Id, NodeId Node)> _wanted = [];

    public VolumeBook(IntentSnapshot intent, IReadOnlyDictionary<NodeId, NodeRecord> nodes)
    {
        _nodes = nodes;
        foreach (var (text, binding) in intent.Volumes.OrderBy(it => it.Key, StringComparer.Ordinal))
        {
            if (VolumeId.TryParse(text, out var id))
                AddHome(id, NodeOf(_bindings[id] = binding), binding.Node);
        }
        // A volume without a binding, as after a restore of group info, is adopted.
        foreach (var (node, volume) in nodes.Values.Where(node => node.AwaySince is null).SelectMany(node => node.Report.Volumes.Select(volume => (node, volume))))
        {
            if (VolumeId.TryParse(volume.Id, out var id) && _reported.TryAdd((id, node.Id), volume.Path))
                AddHome(id, node.Id, node.Inventory.Name);
        }

        void AddHome(VolumeId id, NodeId node, string name) => _homes.TryAdd((id.Service, id.Index), (node, $"the volume {id} binds it to {name}"));
    }

    public IReadOnlyList<(Slot Slot, string Rule)> Bound => [.. _homes.Select(it => (new Slot(it.Key.Service, it.Key.Index, it.Value.Node), it.Value.Rule))];

    /// <summary>A binding that can't be read is on no known node, so its instance does not start.</summary>
    public static NodeId NodeOf(VolumeBinding binding) => binding is { Version: Version, NodeId.Length: NodeId.SizeBytes } ? NodeId.Read(binding.NodeId.Span) : default;

    /// <summary>Asks for the volumes of an instance. Returns what it waits for; null if it may start.</summary>
    public string? Claim(Slot slot, ListedService service)
    {
        var ids = service.Statement.Program.Volumes.Select(volume => new VolumeId(slot.Service, slot.Index, volume.Name)).ToList();
        _wanted.UnionWith(ids.Select(id => (id, slot.Node)));
        return ids.Select(id => _bindings.GetValueOrDefault(id) switch
        {
            null => $"group info to record the volume {id}",
            var binding when NodeOf(binding) != slot.Node || _nodes[slot.Node].AwaySince is not null => $"{binding.Node}, which has the volume {id}",
            { Created: true } binding when !_reported.ContainsKey((id, slot.Node)) => $"the volume {id}, which {binding.Node} has lost. Restore it there, or run 'crux volume rm {id}' to start with an empty one",
            _ => null,
        }).FirstOrDefault(obstacle => obstacle is not null);
    }

    /// <summary>The changes to the bindings, after all claims and assignments of the step.</summary>
    public IEnumerable<(string Key, byte[]? Value)> Writes()
    {
        foreach (var (id, node) in _reported.Keys.Concat(_wanted).Where(it => IsHome(it.Id, it.Node)).DistinctBy(it => it.Id))
        {
            var isCreated = _reported.ContainsKey((id, node));
            if (!_bindings.TryGetValue(id, out var binding) || (isCreated && !binding.Created))
                yield return (IntentKeys.Volumes + id, new VolumeBinding { Version = Version, NodeId = ByteString.CopyFrom(node.ToArray()), Node = _nodes[node].Inventory.Name, Created = isCreated }.ToByteArray());
        }
        // Its node refused the instance, or the list has changed, before there was any data.
        foreach (var (id, node) in _bindings.Where(it => !it.Value.Created).Select(it => (it.Key, NodeOf(it.Value))))
        {
            if (StateOf(id, node) == VolumeStates.Pending && !_wanted.Contains((id, node)) && !IsUsed(id, node))
                yield return (IntentKeys.Volumes + id, null);
        }
    }

    public IEnumerable<VolumeState> Describe() =>
        from it in _reported.Keys.Union(_bindings.Select(it => (Id: it.Key, Node: NodeOf(it.Value))))
        select new VolumeState
        {
            Id = it.Id.ToString(),
            NodeId = ByteString.CopyFrom(it.Node.ToArray()),
            Node = _nodes.GetValueOrDefault(it.Node)?.Inventory.Name ?? _bindings[it.Id].Node,
            State = StateOf(it.Id, it.Node),
            Path = _reported.GetValueOrDefault(it, ""),
        };

    private bool IsHome(VolumeId id, NodeId node) => !_homes.TryGetValue((id.Service, id.Index), out var home) || home.Node == node;

    private bool IsUsed(VolumeId id, NodeId node) =>
        _nodes[node].Live.Any(it => (it.Service, it.Index) == (id.Service, id.Index) && it.Volumes.Contains(id.Name));

    private string StateOf(VolumeId id, NodeId node) =>
        _nodes.GetValueOrDefault(node) is not { AwaySince: null } ? VolumeStates.Unknown
        : !_reported.ContainsKey((id, node)) ? (_bindings[id].Created ? VolumeStates.Missing : VolumeStates.Pending)
        : !IsHome(id, node) ? VolumeStates.Orphaned
        : IsUsed(id, node) ? VolumeStates.InUse : VolumeStates.Unused;
}
