using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Khan.Planning;
using Crux.Khan.Syntax;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Replication;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Changes;

/// <summary>What a list changes about the copies of volumes, and whether the nodes can keep those.</summary>
/// <remarks>It judges only what changes, so that a list can still be applied while one of three nodes is down.</remarks>
/// <param name="store">Null if it is not known.</param>
internal sealed class CopyPreview(Situation situation, AppliedList list, PlanningTable table, StoreVoters? store)
{
    /// <summary>The two nodes of the copies can't tell a dead peer from a cut link. A third one decides.</summary>
    private const int LeastNodes = 3;

    private IntentSnapshot Intent => situation.Intent;

    public void AddTo(PreviewReply reply)
    {
        var stored = Intent.Lists.GetValueOrDefault(list.Name);
        if (list.WithReplicas.Count == 0 && stored is not { WithReplicas.Count: > 0 })
            return;
        var before = UnitsOf(stored);
        var sizes = before.SelectMany(unit => unit.Volumes).ToLookup(it => it.Id, it => it.SizeBytes);
        var rules = before
            .SelectMany(unit => unit.Mains)
            .DistinctBy(it => it.Name)
            .ToDictionary(it => it.Name, RulesOf);
        var refusals = new List<string>();
        var gainsAny = false;
        foreach (var unit in UnitsOf(list))
        {
            var changes = unit.Volumes.DistinctBy(it => it.Id).Select(ChangeOf).ToList();
            reply.Copies.AddRange(changes.Where(it => it.BeforeBytes != it.AfterBytes));
            var gains = unit.HasReplicas && changes.Exists(it => it.BeforeBytes == 0) && !HasCopies(unit);
            var isRuledAnew = unit.Mains.Any(it => rules.GetValueOrDefault(it.Name) != RulesOf(it));
            gainsAny |= gains;
            if (gains || (unit.HasReplicas && isRuledAnew))
                refusals.AddRange(FindTooFewNodes(unit));
            if (gains)
            {
                refusals.AddRange(FindUnfitHomes(unit));
                reply.CopyWarnings.AddRange(FindTooSmallDisks(unit));
            }
            reply.CopyWarnings.AddRange(FindNoRoomToGrow(unit));

            CopyChange ChangeOf(SizedVolume volume) =>
                new()
                {
                    Volume = volume.Words,
                    BeforeBytes = SizeBefore(volume, sizes[volume.Id].DefaultIfEmpty().Max()),
                    AfterBytes = volume.SizeBytes,
                    HasData = HasData(volume),
                };
        }
        if (gainsAny && FindNoMajority() is { } problem)
            refusals = [problem];
        // The nodes that seem to be missing may have yet to report.
        if (refusals.Count > 0 && situation.Restraint == Restraint.Starting)
            refusals =
            [
                "The scheduler has just started, and does not know yet which nodes can keep a copy. Try again in a few seconds.",
            ];
        if (gainsAny && store is { IsEtcd: true })
            reply.CopyWarnings.Add(
                "The store is in etcd, whose members Crux can't see. A volume fails over only if etcd keeps its majority without the lost machine."
            );
        reply.Objections.AddRange(refusals.Distinct().Select(text => new ListObjection { Text = text }));
    }

    /// <summary>Adds the volumes that the list has given two copies, and whose stop for that is still to come.</summary>
    public void AddPendingTo(PreviewReply reply)
    {
        var volumes = UnitsOf(list).SelectMany(unit => unit.Volumes).DistinctBy(it => it.Id);
        reply.Copies.AddRange(
            from volume in volumes
            let stage = StageOf(volume)
            where volume.SizeBytes > 0 && HasData(volume)
            where stage is null or ReplicaStage.Removed or ReplicaStage.Importing
            select new CopyChange
            {
                Volume = volume.Words,
                AfterBytes = volume.SizeBytes,
                HasData = true,
            }
        );
    }

    private ReplicaStage? StageOf(SizedVolume volume) => Intent.Replicas.GetValueOrDefault(volume.Id.Owner)?.Stage;

    private bool HasData(SizedVolume volume) => Intent.Volumes.GetValueOrDefault($"{volume.Id}") is { Created: true };

    // After a failed attempt it still has one copy, so another size is a new attempt.
    private long SizeBefore(SizedVolume volume, long listed) =>
        listed != volume.SizeBytes && StageOf(volume) == ReplicaStage.Removed ? 0 : listed;

    private static string RulesOf(Service service) => string.Join('\n', service.Where.Select(set => set.Text));

    private static string NameOf(ReplicaUnit unit) => unit.Volumes.First(volume => volume.SizeBytes > 0).Words;

    private List<ReplicaUnit> UnitsOf(AppliedList? applied) =>
        applied is null
            ? []
            : ReplicaUnit.Of(
                [.. Intent.Bound(applied).Select(service => service.Statement)],
                ListStorage.Of(Intent, applied, findRunning: _ => null)
            );

    // As when a list is applied again after 'crux delete', or a folder gets one more volume.
    private bool HasCopies(ReplicaUnit unit) =>
        unit.Volumes.All(it => Intent.Replicas.GetValueOrDefault(it.Id.Owner) is { Stage: ReplicaStage.InUse });

    private string? FindNoMajority()
    {
        const string Why = "because a third machine must decide which copy goes on";
        if (table.Nodes.Count < LeastNodes)
            return $"Two copies need {LeastNodes} nodes, {Why}, and the flock has {table.Nodes.Count}. Add a node, or remove 'copies 2'.";
        return store is { IsEtcd: false, Voters.Count: < LeastNodes }
            ? $"Two copies need {LeastNodes} store nodes, {Why}, and the flock has {store.Voters.Count}. "
                + "New nodes become store nodes by themselves unless 'crux info keepers' has chosen others; see 'crux info status'."
            : null;
    }

    private List<PlanNode> AllowedFor(ReplicaUnit unit) => [.. table.AllowedFor(unit.Mains.Select(situation.Confine))];

    private IEnumerable<string> FindTooFewNodes(ReplicaUnit unit)
    {
        var allowed = AllowedFor(unit);
        var names = HoldText.Names(unit.Mains.Select(it => HordeNames.LocalOf(it.Name)));
        var lacking = allowed.Where(node => !node.CanKeepReplicas).Select(node => node.Name).ToList();
        if (allowed.Count < 2)
            yield return $"The volume {NameOf(unit)} needs two nodes on which {names} may run, and there is "
                + $"{(allowed.Count == 0 ? "none" : $"only {allowed[0].Name}")}. Widen the rules or end a drain, or remove 'copies 2'.";
        else if (allowed.Count - lacking.Count < 2)
            yield return LackOfTools(lacking);
    }

    // The first copy is made where the data is, and an instance that runs keeps its node.
    private IEnumerable<string> FindUnfitHomes(ReplicaUnit unit)
    {
        var apis = unit.Volumes.Select(volume => volume.Id.Service).Distinct();
        var ofData =
            from text in apis.SelectMany(api => Intent.VolumeIds.GetValueOrDefault(api, []))
            where VolumeId.TryParse(text, out var id) && unit.Has(id)
            select VolumeBook.NodeOf(Intent.Volumes[text]);
        var ofInstances = unit.Mains.SelectMany(it => situation.Book.InstancesOf(it.Name)).Select(it => it.Node);
        var homes = ofData.Union(ofInstances).Select(table.Find).OfType<PlanNode>();
        var lacking = homes.Where(node => !node.CanKeepReplicas).Select(node => node.Name).ToList();
        // With too few fit nodes, that refusal names these too.
        if (lacking.Count > 0 && AllowedFor(unit).Count(node => node.CanKeepReplicas) >= 2)
            yield return $"The volume {NameOf(unit)} or its service is on {HoldText.Names(lacking)}. {LackOfTools(lacking)}";
    }

    private static string LackOfTools(List<string> nodes) =>
        $"{HoldText.Names(nodes)} can't keep a copy of a volume. That needs {PlanNode.ReplicaTools} there.";

    private IEnumerable<string> FindNoRoomToGrow(ReplicaUnit unit) =>
        from folder in unit.Volumes.GroupBy(volume => volume.Id.Owner)
        let set = Intent.Replicas.GetValueOrDefault(folder.Key)
        where set is { Stage: ReplicaStage.InUse, HeldBytes: > 0 }
        let more = SizedVolume.Sum(folder) - set.HeldBytes
        from node in new[] { table.Find(set.PrimaryNode), table.Find(set.SecondaryNode) }
        where node is { Disk.TotalBytes: > 0 } && node.Disk.FreeBytes < more
        select $"The copy of {folder.First().Words} on {node.Name} needs {CopiesParser.TextOf(more)} more, and that node has less free. See 'crux node disk'.";

    private IEnumerable<string> FindTooSmallDisks(ReplicaUnit unit)
    {
        var bytes = unit.Volumes.GroupBy(volume => volume.Id.Owner).Sum(SizedVolume.Sum);
        var fit = AllowedFor(unit).FindAll(node => node.CanKeepReplicas);
        if (fit.Count >= 2 && fit.Count(node => node.Disk.TotalBytes == 0 || node.Disk.FreeBytes >= bytes) < 2)
            yield return $"The copies of {NameOf(unit)} need {CopiesParser.TextOf(bytes)} on each of two nodes, and fewer than two have that much free. See 'crux node disk'.";
    }
}
