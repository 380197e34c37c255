using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Volumes;
using Google.Protobuf;

namespace Crux.Scheduling.Proctor;

/// <summary>Describes a snapshot for <c>crux ps</c>, <c>crux why</c> and the commands that wait.</summary>
public static class StateView
{
    /// <summary>Further halted rollouts and unsigned lists are named when these are mended.</summary>
    private const int MaxOfAKind = 200;

    /// <summary>The whole answer in one message.</summary>
    public static PlacementState Of(ProctorSnapshot snapshot, StateRequest request) => Read(snapshot, request).Merge();

    /// <summary>The answer, whose services, instances and volumes are described only as they are read.</summary>
    public static StateAnswer Read(ProctorSnapshot snapshot, StateRequest request)
    {
        var situation = snapshot.Situation;
        var selection = new StateSelection(snapshot, request);
        var outcomes = selection.Outcomes().ToList();
        var head = new PlacementState
        {
            // A request that can't be stored must not keep those waiting who ask about other services.
            Revision = outcomes.Exists(outcome => outcome.HasRequest)
                ? snapshot.TakenRevision
                : snapshot.PlannedRevision,
            Holding = HoldingOf(situation, request.Horde),
            Hold = snapshot.Hold?.Clone(),
            StoreProblem = snapshot.StoreProblem,
            Nodes = (uint)situation.Book.Nodes.Count,
            Absent = { request.IncludeAbsent ? DescribeAbsent(snapshot, request.List) : [] },
            Rebalancing = situation.Intent.Rebalance != 0,
            Drains =
            {
                request.OnlyRefusal
                    ? []
                    : situation.Intent.Drains.Select(it => DescribeDrain(it.Key, it.Value, situation.Book)),
            },
            Unplanned = selection.CountUnplanned(),
            LostNodes = request is { Service: "", Node: "", Horde: "", OnlySummary: false }
                ? LostNodeText.Of(situation, request.List)
                : "",
            MovesVolumes = request.IncludeVolumes,
            IsOrdered = request.SummarizeAbove <= 0,
        };
        if (request.IncludeTroubles)
        {
            Troubles.AddTo(head, snapshot, request);
            // These last until an operator acts, whatever the nodes report.
            head.Troubles.AddRange(HaltedRollouts.Find(snapshot, request.Horde).Take(MaxOfAKind));
            head.Troubles.AddRange(UnsignedLists.Find(snapshot, request.Horde).Take(MaxOfAKind));
        }
        if (request is { CheckHordes: true, Horde: "" } && SharedNetworks.Find(situation) is { } shared)
            head.Troubles.Insert(0, shared);
        var planned = outcomes.Where(outcome => outcome.Plan is not null);
        if (request.OnlyRefusal)
            planned = planned.Where(outcome => outcome.Versions!.Record is { Refusal.Length: > 0 }).Take(1);
        var rows = selection.Instances();
        if (request.SummarizeAbove > 0)
            rows = InstanceSummary.Summarize(rows, row => row.Facts, request, head);
        return new StateAnswer(
            head,
            planned.Select(outcome => Describe(outcome, snapshot, withHistory: request.Service.Length > 0)),
            rows.Select(row => row.Describe()),
            request.IncludeVolumes ? DescribeVolumes(snapshot) : []
        );
    }

    private static string HoldingOf(Situation situation, string horde)
    {
        if (situation.Restraint == Restraint.Starting)
            return "The scheduler has just started on a new leader, and waits for the nodes to report what they run.";
        return situation.Catalog.Signatures.Hordes.FindProblem(horde) is { } problem
            ? $"Nothing is started or moved, because {problem}."
            : "";
    }

    private static IEnumerable<VolumeState> DescribeVolumes(ProctorSnapshot snapshot)
    {
        var situation = snapshot.Situation;
        foreach (
            var name in situation.Names.Where(name =>
                situation.Intent.VolumeIds.ContainsKey(name) || situation.Book.VolumesOf(name).Any()
            )
        )
        {
            var outcome = snapshot.Outcomes.GetValueOrDefault(name);
            foreach (var volume in situation.VolumesOf(name).Describe())
            {
                var id = VolumeId.TryParse(volume.Id, out var parsed) ? parsed : default;
                AddUsers(volume, id, situation.Catalog);
                SleepingVolumes.Mark(volume, situation.Catalog);
                if (volume.State != VolumeStates.Orphaned)
                    volume.Replicas = ReplicaViews.Describe(id.Owner, snapshot);
                var own = FindWaitOfMove(id.Owner, volume.Move?.Record, snapshot);
                // In these phases it is the instance that waits.
                var isOfService =
                    own.Length == 0
                    && volume.Move?.Record.Phase is MovePhase.Cutover or MovePhase.Starting or MovePhase.Undoing;
                volume.Move?.WaitsFor = isOfService ? outcome?.WaitsFor ?? "" : own;
                yield return volume;
            }
        }
        foreach (var mount in MountRecords.Describe(situation.Intent, situation.Book))
        {
            SleepingVolumes.Mark(mount, situation.Catalog);
            yield return mount;
        }
    }

    private static void AddUsers(VolumeState volume, VolumeId id, Catalog catalog)
    {
        var group = catalog.GroupAt(id.Owner);
        var users = (group?.Uses ?? []).Where(use => use.Id == id).Select(use => use.Service.Name);
        volume.Users.AddRange(users.Distinct().Order(StringComparer.Ordinal));
        volume.Group = group?.Owners[0] ?? "";
        // After 'crux delete' only the record knows, and a list of another name may have taken the volume over since.
        volume.List = volume.Users is [var user, ..]
            ? catalog.Services[user].Listed.List
            : catalog
                .Intent.NamedVolumesAt(id.Service)
                .Where(it => it.Volume.Id == id)
                .Select(it => it.List)
                .FirstOrDefault("");
    }

    // The first folder of a group decides for all, until they have switched.
    private static string FindWaitOfMove(string owner, VolumeMove? move, ProctorSnapshot snapshot)
    {
        var decider = move is { Together: [var first, ..] } && move.CanUndo() ? first : owner;
        var outcome = snapshot.Outcomes.GetValueOrDefault(decider[..decider.LastIndexOf('.')]);
        return outcome?.MovesWaitFor.GetValueOrDefault(decider) ?? "";
    }

    private static IEnumerable<AbsentNode> DescribeAbsent(ProctorSnapshot snapshot, string list)
    {
        var awaited = snapshot.Awaited.Select(it => it.Node).ToHashSet();
        return snapshot.Situation.Absent.Select(it => Describe(it, awaited.Contains(it.Node), list));
    }

    private static ByteString BytesOf(NodeId node) => ByteString.CopyFrom(node.ToArray());

    private static DrainState DescribeDrain(NodeId node, string name, NodeBook book)
    {
        var drain = new DrainState { NodeId = BytesOf(node), Node = name };
        if (book.Nodes.GetValueOrDefault(node) is not { AwaySince: null } connected)
            return drain;
        drain.Connected = true;
        drain.Left = connected.Instances.Values.Count(it =>
            it is { Service.Length: > 0, HasExited: false, Report: null or { Refusal: "" } }
        );
        return drain;
    }

    private static AbsentNode Describe(Absence absence, bool isAwaited, string list) =>
        new()
        {
            NodeId = BytesOf(absence.Node),
            Node = absence.Record.Name,
            Awaited = isAwaited,
            MayRunList = list.Length > 0 && absence.MayRun(list),
        };

    private static ServiceState Describe(ServiceOutcome outcome, ProctorSnapshot snapshot, bool withHistory)
    {
        var situation = snapshot.Situation;
        var switchover = ReplicaViews.FindSwitchover(outcome.Name, snapshot);
        var service = outcome.Versions!.Effective!;
        var plan = outcome.Plan!;
        var record = outcome.Versions.Record;
        var replacement = Troubles.FindReplacement(outcome, situation);
        return new()
        {
            Name = service.Name,
            List = service.List,
            Instance = service.Instance,
            Statement = plan.Service.Lines[0].TrimEnd(' ', '{'),
            Wanted = plan.Wanted,
            // The nodes that have yet to report may be running them.
            Unplaced = situation.Restraint == Restraint.Starting ? 0 : plan.Unplaced,
            Ready = outcome.Ready,
            Serving = Math.Min(outcome.ServingIndexes, plan.Wanted),
            Crashing = situation.Health[service.Name].Crashing.Count > 0,
            Rules = { plan.Rules.Select(rule => new RuleEffect { Rule = rule.Rule, Removed = rule.Removed }) },
            WaitsFor = outcome.WaitsFor,
            Refusal = outcome.Refusal,
            NeedsSignature = outcome.NeedsSignature,
            RequestHash = outcome.Versions.Requested.RequestHash,
            EnvoyValues = { situation.Intent.Envoys.GetValueOrDefault(service.Name)?.Values ?? [] },
            Job = outcome.Job,
            Load = LoadView.Of(outcome, snapshot, withHistory),
            Server = outcome.IsServer,
            Replacement = replacement?.Text ?? "",
            ReplacementStuck = replacement?.IsStuck == true,
            Switchover = switchover?.Text ?? "",
            SwitchoverStuck = switchover?.IsStuck == true,
            CopyWait = CopyWaits.Find(service, plan, snapshot),
            CanSpread = plan.CanSpread,
            Healing = { withHistory ? situation.Health[service.Name].Notes : [] },
            RefusedChange = record?.Refusal ?? "",
            Rollout = outcome.Rollout is { } rollout
                ? new RolloutState(rollout) { History = { withHistory ? record!.History : [] } }
                : null,
        };
    }
}
