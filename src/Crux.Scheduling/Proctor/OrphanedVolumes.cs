using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Replication;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Proctor;

/// <summary>Finds the data of nodes that have returned after their volumes were restored elsewhere, or given up.</summary>
internal static class OrphanedVolumes
{
    public static IEnumerable<Trouble> Find(Situation situation, string horde)
    {
        var intent = situation.Intent;
        foreach (var (nodeId, node) in situation.Book.Nodes.Where(it => it.Value.AwaySince is null))
        {
            // A sealed copy is what a move has left behind, and expires by itself.
            foreach (var copy in node.Report.Volumes.Where(it => it.Seal == 0))
            {
                if (
                    intent.Volumes.GetValueOrDefault(copy.Id) is not { } binding
                    || VolumeBook.NodeOf(binding) == nodeId
                )
                    continue;
                if (!VolumeId.TryParse(copy.Id, out var id) || !ServiceNames.IsIn(horde, id.Service))
                    continue;
                // In these cases the binding may be what is outdated, and this the copy that counts.
                var mayCount =
                    intent.IsRestored(IntentKeys.Volumes + copy.Id)
                    || intent.Replicas.GetValueOrDefault(id.Owner) is { IsLive: true }
                    || intent.Moves.GetValueOrDefault(id.Owner)?.IsUnderWay() is true;
                if (!mayCount)
                    yield return Describe(copy, node.Inventory.Name, binding.Node);
            }
        }
    }

    private static Trouble Describe(VolumeStatus copy, string node, string home) =>
        new()
        {
            Kind = "copy-orphaned",
            Subject = copy.Id,
            Text = $"{node} keeps an earlier copy of {copy.Id}. It may have writes that the volume on {home} lacks.",
            Advice = $"Save what you need from {copy.Path} there. Then run 'crux volume rm {copy.Id} --node {node}'.",
        };
}
