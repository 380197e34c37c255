using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Replication;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Pairs;

/// <summary>One step of the replicated folders of one api: what to store, and which nodes must look at their records.</summary>
internal sealed class PairStep(string api, Situation situation, VolumeBook volumes)
{
    /// <summary>No event tells of room on the secondary's node, of a job's end, or of a new node.</summary>
    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(1),
        IdlePeriod = TimeSpan.FromSeconds(30);

    public List<InfoTransaction> Changes { get; } = [];

    public List<(NodeId Node, string Owner)> Duties { get; } = [];

    /// <summary>By owner.</summary>
    public Dictionary<string, PairNote> Notes { get; } = [];

    public Instant Due { get; private set; } = Instant.Never;

    /// <param name="planOf">The last plan of a service; null if it has none.</param>
    public void Run(PlanningTable table, Func<string, ServicePlan?> planOf)
    {
        foreach (var owner in ListOwners())
        {
            var set = situation.Intent.Replicas.GetValueOrDefault(owner);
            if (set is { Version: not ReplicaSets.Version })
                continue;
            if (set is { IsLive: true })
                Duties.AddRange([(set.PrimaryNode, owner), (set.SecondaryNode, owner)]);

            var decisions = new PairDecisions(owner, situation, volumes, new(owner, situation, table, volumes, planOf));
            var next = decisions.Next();
            if (next is { IsLive: true } || decisions.Note.Shortage.Length > 0)
                Notes[owner] = decisions.Note;
            var isBusy = decisions.Note != new PairNote() || next is { IsLive: true, Stage: not ReplicaStage.InUse };
            if (Notes.ContainsKey(owner) || set is { IsLive: true })
                Due = Instant.Min(Due, situation.Now + (isBusy ? LookPeriod : IdlePeriod));
            var mayWrite = situation.Restraint is Restraint.None or Restraint.NodesMissing;
            var isHeldBack = !mayWrite && situation.Restraint != Restraint.Starting && set is not { IsLive: true };
            if (isHeldBack && next is { IsLive: true, IsNew: true })
                Notes[owner] = decisions.Note with
                {
                    Shortage = "they gain it after 'crux hold release', with one short stop",
                };
            if (mayWrite && next is not null && !next.Equals(set))
                Changes.Add(ReplicaSets.Store(situation.Intent, owner, next));
        }
    }

    private IEnumerable<string> ListOwners()
    {
        var wanted = situation
            .Intent.VolumeIds.GetValueOrDefault(api, [])
            .Select(text => VolumeId.TryParse(text, out var id) ? id.Owner : null)
            .OfType<string>()
            .Distinct()
            .Where(owner => ReplicatedFolders.SizeOf(situation.Catalog, owner) > 0);
        var reported = situation.Book.ReplicasOf(api).Select(it => $"{api}.{it.Index}");
        return wanted.Union(situation.Intent.ReplicaOwners.GetValueOrDefault(api, [])).Union(reported);
    }
}
