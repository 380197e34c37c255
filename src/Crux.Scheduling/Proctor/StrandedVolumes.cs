using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Proctor;

/// <summary>Finds the volumes of nodes that were reinstalled. No list of absent nodes shows those any more.</summary>
internal static class StrandedVolumes
{
    /// <summary>Further nodes are named when these are dealt with.</summary>
    private const int MaxNodes = 20;

    public static IEnumerable<Trouble> Find(Situation situation, string horde)
    {
        var successors = new Successors(situation.Book.Nodes, node => Successors.HadNamesake(situation.Intent, node));
        return situation
            .Intent.Volumes.Concat(situation.Intent.Mounts)
            .Where(it => it.Value.Created && successors.Find(VolumeBook.NodeOf(it.Value), it.Value.Node) is not null)
            .Where(it => VolumeId.TryParse(it.Key, out var id) && ServiceNames.IsIn(horde, id.Service))
            .GroupBy(it => it.Value.Node, it => it.Key)
            .Take(MaxNodes)
            .Select(volumes => new Trouble
            {
                Kind = "volume-lost",
                Subject = volumes.Key,
                Text =
                    $"{volumes.Key} has a new identity, and these volumes are bound to its old one: {HoldText.Names(volumes)}.",
                Advice = $"See 'crux volume ls'. {VolumeAdvice.ForLost(volumes.First())}",
            });
    }
}
