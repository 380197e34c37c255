using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Picket;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;
using Google.Protobuf;

namespace Crux.Scheduling.Proctor;

/// <summary>Describes a snapshot for <c>crux ps</c>, <c>crux why</c> and the commands that wait.</summary>
internal static class StateView
{
    public static PlacementState Of(ProctorSnapshot snapshot, StateRequest request)
    {
        var situation = snapshot.Situation;
        var outcomes = Candidates(snapshot, request).Where(outcome => Matches(outcome, request)).ToList();
        var planned = outcomes.Where(outcome => outcome.Plan is not null);
        var instances = RecordsFor(situation.Book, request).Select(record => Describe(record, snapshot));
        var awaited = snapshot.Awaited.Select(it => it.Node).ToHashSet();
        return new PlacementState
        {
            // A request that can't be stored must not keep those waiting who ask about other services.
            Revision = outcomes.Exists(outcome => outcome.HasRequest) ? snapshot.TakenRevision : snapshot.PlannedRevision,
            Holding = HoldingOf(situation, request.Horde),
            Hold = snapshot.Hold?.Clone(),
            StoreProblem = snapshot.StoreProblem,
            Nodes = (uint)situation.Book.Nodes.Count,
            Absent = { situation.Absent.Select(it => Describe(it, awaited.Contains(it.Node), request.List)) },
            Volumes = { request.IncludeVolumes ? situation.Names.SelectMany(name => situation.VolumesOf(name).Describe()) : [] },
            Rebalancing = situation.Intent.Rebalance != 0,
            Drains = { situation.Intent.Drains.Select(it => DescribeDrain(it.Key, it.Value, situation.Book)) },
            Services = { planned.Select(outcome => Describe(outcome, situation.Intent, withHistory: request.Service.Length > 0)) },
            Instances = { instances.Where(instance => InstanceStates.Matches(request, instance)) },
        };
    }

    private static string HoldingOf(Situation situation, string horde)
    {
        if (situation.Restraint == Restraint.Starting)
            return "Proctor has just started on a new leader, and waits a few seconds for the nodes to report what they run.";
        return situation.Catalog.Signatures.Hordes.FindProblem(horde) is { } problem
            ? $"Nothing is started or moved, because {problem}."
            : "";
    }

    private static IEnumerable<ServiceOutcome> Candidates(ProctorSnapshot snapshot, StateRequest request) => request switch
    {
        { OnlySummary: true } => [],
        { Service: "" } => snapshot.Outcomes.Values,
        _ => NamesOf(request).Select(snapshot.Outcomes.GetValueOrDefault).OfType<ServiceOutcome>(),
    };

    // The request may name an instance.
    private static IEnumerable<string> NamesOf(StateRequest request) =>
        new[] { request.Service, ServiceNames.ApiOf(request.Service) }.Distinct();

    private static bool Matches(ServiceOutcome outcome, StateRequest request) =>
        (outcome.Versions?.Effective ?? outcome.Versions?.Requested) is { } service
        && (request.Service.Length == 0 || request.Service == service.Name || request.Service == service.Instance)
        && ServiceNames.IsIn(request.Horde, service.Name)
        && (request.List.Length == 0 || request.List == service.List || request.List == outcome.Versions!.Listed.List);

    private static IEnumerable<InstanceRecord> RecordsFor(NodeBook book, StateRequest request)
    {
        // The instances of the nodes' own lists have the empty name.
        var records = request.OnlySummary ? []
            : request.Service.Length == 0 ? book.Nodes.Values.SelectMany(node => node.Instances.Values)
            : NamesOf(request).Append("").SelectMany(book.RecordsOf);
        return records.Where(record => record.Report is null or { Refusal: "" } or { Local: true });
    }

    private static ByteString BytesOf(NodeId node) => ByteString.CopyFrom(node.ToArray());

    private static DrainState DescribeDrain(NodeId node, string name, NodeBook book) =>
        new() { NodeId = BytesOf(node), Node = name, Connected = book.Nodes.GetValueOrDefault(node) is { AwaySince: null } };

    private static AbsentNode Describe(Absence absence, bool isAwaited, string list) =>
        new()
        {
            NodeId = BytesOf(absence.Node),
            Node = absence.Record.Name,
            Awaited = isAwaited,
            MayRunList = list.Length > 0 && absence.MayRun(list),
        };

    private static ServiceState Describe(ServiceOutcome outcome, IntentSnapshot intent, bool withHistory)
    {
        var service = outcome.Versions!.Effective!;
        var plan = outcome.Plan!;
        var record = outcome.Versions.Record;
        return new()
        {
            Name = service.Name,
            List = service.List,
            Instance = service.Instance,
            Statement = plan.Service.Lines[0].TrimEnd(' ', '{'),
            Wanted = plan.Wanted,
            Unplaced = plan.Unplaced,
            Ready = outcome.Ready,
            Rules = { plan.Rules.Select(rule => new RuleEffect { Rule = rule.Rule, Removed = rule.Removed }) },
            WaitsFor = outcome.WaitsFor,
            Refusal = outcome.Refusal,
            NeedsSignature = outcome.NeedsSignature,
            RequestHash = outcome.Versions.Requested.RequestHash,
            EnvoyValues = { intent.Envoys.GetValueOrDefault(service.Name)?.Values ?? [] },
            Job = outcome.Job,
            RefusedChange = record?.Refusal ?? "",
            Rollout = outcome.Rollout is { } rollout ? new RolloutState(rollout) { History = { withHistory ? record!.History : [] } } : null,
        };
    }

    private static InstanceState Describe(InstanceRecord record, ProctorSnapshot snapshot)
    {
        var node = snapshot.Situation.Book.Nodes[record.Node];
        var outcome = snapshot.Outcomes.GetValueOrDefault(record.Service);
        var service = outcome?.Versions?.Effective;
        var report = record.Report ?? new InstanceReport
        {
            Assignment = record.Assignment,
            Status = new InstanceStatus { Id = record.Id, Index = record.Assignment!.Index, Instance = service?.Instance ?? record.Service },
        };
        var instance = InstanceStates.Describe(node.Id, node.Inventory, report);
        if (node.AwaySince is not null && instance.State != InstanceStates.Stopped)
            instance.State = InstanceStates.Unknown;
        instance.List = service?.List ?? record.Origin?.List ?? instance.List;
        instance.Outdated = !report.Local && (record.Assignment is null || outcome?.Outdated.Contains(record.Id) == true);
        instance.OutOfPlace = outcome?.OutOfPlace.GetValueOrDefault(record.Id) ?? "";
        return instance;
    }
}
