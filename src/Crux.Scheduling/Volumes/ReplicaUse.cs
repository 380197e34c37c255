using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Volumes;

/// <summary>What replicated folders mean for the instances of one service, at one step of proctor.</summary>
public sealed class ReplicaUse(StorageFacts facts, NamedVolumeBook named)
{
    /// <summary>What a new instance waits for; null if it may start.</summary>
    public string? FindWait(ListedService version, int index) =>
        OwnersOf(version, index).Select(FindWait).FirstOrDefault(wait => wait is not null);

    /// <summary>The same, but only for folders that have copies.</summary>
    public string? FindOutage(ListedService version, int index) =>
        Find(OwnersOf(version, index)).Select(ReplicaText.FindOutage).FirstOrDefault(wait => wait is not null);

    /// <summary>The folders whose copy must be open for a new instance.</summary>
    public IEnumerable<string> ListOnCopies(ListedService version, int index) =>
        Find(OwnersOf(version, index)).Where(folder => !folder.IsPlain).Select(folder => folder.Owner);

    /// <summary>Whether an instance must stop, and start again when its folder is ready.</summary>
    public bool MustPause(PlacedInstance instance) => FoldersOf(instance.Assignment).Any(folder => folder.IsPausing);

    /// <summary>Whether an instance can do no harm any more, even if its node has not said that it has stopped.</summary>
    /// <remarks>The other copy is opened only after this one was closed, or has frozen and paused its instances.</remarks>
    public bool IsFenced(NodeId node, Assignment? assignment) =>
        assignment is not null
        && Find(assignment.ReplicatedOwners).Any(folder => folder.Home != node && folder.IsReadyOn(folder.Home));

    /// <summary>The connected nodes that would take over an instance. They keep its program at hand.</summary>
    public IEnumerable<NodeId> StandbysOf(PlacedInstance instance) =>
        FoldersOf(instance.Assignment)
            .Where(folder => folder.IsConnected(folder.Secondary))
            .Select(folder => folder.Secondary);

    private IEnumerable<ReplicatedFolder> FoldersOf(Assignment assignment) =>
        facts.Intent.Replicas.IsEmpty ? [] : Find(assignment.VolumeIds.Select(id => id.Owner).Distinct());

    private IEnumerable<ReplicatedFolder> Find(IEnumerable<string> owners) =>
        owners.Select(owner => ReplicatedFolder.Find(owner, facts.Intent, facts.Book)).OfType<ReplicatedFolder>();

    private IEnumerable<string> OwnersOf(ListedService version, int index)
    {
        string[] own = version.Statement.Program.Volumes.Count > 0 ? [$"{version.Name}.{index}"] : [];
        return own.Union(named.IdsOf(version).Select(id => id.Owner));
    }

    private string? FindWait(string owner)
    {
        if (ReplicatedFolder.Find(owner, facts.Intent, facts.Book) is { } folder)
            return ReplicaText.FindOutage(folder);
        if (ReplicatedFolders.SizeOf(facts.Catalog, owner) is not > 0)
            return null;
        // A folder that has data keeps serving until it is converted. A new one never runs on one copy.
        var (api, index) = MoveRecords.ParseOwner(owner)!.Value;
        return facts.VolumesOf(api).MayHaveData(index)
            ? null
            : $"a second node for the copies of {HordeNames.LocalOf(owner)} (see 'crux status')";
    }
}
