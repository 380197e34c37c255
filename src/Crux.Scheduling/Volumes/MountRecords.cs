using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Volumes;

/// <summary>Reads the bindings of writable mounts.</summary>
internal static class MountRecords
{
    public static IEnumerable<(VolumeId Id, VolumeBinding Binding)> Of(IntentSnapshot intent, string service)
    {
        var prefix = $"{service}.";
        foreach (var (key, binding) in intent.Mounts.Where(it => it.Key.StartsWith(prefix, StringComparison.Ordinal)))
        {
            if (VolumeId.TryParse(key, out var id) && id.Service == service)
                yield return (id, binding);
        }
    }

    /// <summary>A path that keeps a service's instances on their nodes; null if it has none.</summary>
    public static string? FindBindingPath(IntentSnapshot intent, string service) =>
        intent.Services.FirstOrDefault(it => it.Name == service) is { } listed
            ? intent.BindingMountsOf(listed).FirstOrDefault()?.Source
            : null;

    /// <summary>All of them, for <c>crux volume ls</c>.</summary>
    public static IEnumerable<VolumeState> Describe(IntentSnapshot intent, NodeBook book) =>
        intent.Mounts.Select(it => new VolumeState
        {
            Id = it.Key,
            NodeId = it.Value.NodeId,
            Node = it.Value.Node,
            State = StateOf(it.Value, book),
            Mount = it.Value.Path,
        });

    private static string StateOf(VolumeBinding binding, NodeBook book)
    {
        if (book.Nodes.GetValueOrDefault(VolumeBook.NodeOf(binding)) is not { AwaySince: null } node)
            return VolumeStates.Unknown;
        if (
            node.Instances.Values.Any(it =>
                !it.HasExited && it.Report?.Status.WrittenPaths.Contains(binding.Path) == true
            )
        )
            return VolumeStates.InUse;
        return binding.Created ? VolumeStates.Unused : VolumeStates.Pending;
    }
}
