using Crux.Intent;
using Crux.Khan.Planning;
using Crux.Picket;
using Crux.Scheduling.Jobs;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;
using Google.Protobuf;

namespace Crux.Scheduling.Proctor;

/// <summary>Describes proctor's state for <c>crux ps</c>, <c>crux why</c> and the commands that wait.</summary>
internal static class StateView
{
    public static PlacementState Of(ProctorMachine machine, StateRequest request, Instant now)
    {
        var services = machine.Services.ToDictionary(service => service.Service.Name);
        var refusals = machine.Refusals(now);
        var connected = machine.Nodes.Where(node => node.AwaySince is null).Select(node => node.Id).ToHashSet();
        return new PlacementState
        {
            Revision = machine.TakenRevision,
            Holding = machine.IsHolding ? "Proctor has just started on a new leader, and waits a few seconds for the nodes to report what they run."
                : machine.Catalog.Signatures.Hordes.FindProblem(request.Horde) is { } problem ? $"Nothing is started or moved, because {problem}." : "",
            Nodes = (uint)machine.Nodes.Count,
            Volumes = { request.IncludeVolumes ? machine.Volumes : [] },
            Rebalancing = machine.Planned.Rebalance != 0,
            Drains = { machine.Planned.Drains.Select(it => new DrainState { NodeId = ByteString.CopyFrom(it.Key.ToArray()), Node = it.Value, Connected = connected.Contains(it.Key) }) },
            Services =
            {
                from service in machine.Services
                where request.Service.Length == 0 || request.Service == service.Service.Name || request.Service == service.Service.Instance
                where ServiceNames.IsIn(request.Horde, service.Service.Name)
                where request.List.Length == 0 || request.List == service.Service.List
                orderby service.Service.Name
                select Describe(machine, service, refusals[service.Service.Name].FirstOrDefault() ?? "", withHistory: request.Service.Length > 0),
            },
            Instances = { machine.Nodes.SelectMany(node => InstancesOn(node, services)).Where(instance => InstanceStates.Matches(request, instance)) },
        };
    }

    public static IEnumerable<RuleEffect> RulesOf(ServicePlan plan) => plan.Rules.Select(rule => new RuleEffect { Rule = rule.Rule, Removed = rule.Removed });

    private static ServiceState Describe(ProctorMachine machine, ServiceStep service, string refusal, bool withHistory) => new()
    {
        Name = service.Service.Name,
        List = service.Service.List,
        Instance = service.Service.Instance,
        Statement = service.Plan.Service.Lines[0].TrimEnd(' ', '{'),
        Wanted = service.Plan.Wanted,
        Unplaced = service.Plan.Unplaced,
        Ready = service.Ready,
        Rules = { RulesOf(service.Plan) },
        WaitsFor = service.WaitsFor,
        Refusal = refusal,
        EnvoyValues = { machine.Planned.Envoys.GetValueOrDefault(service.Service.Name)?.Values ?? [] },
        Job = (service as JobStep)?.State,
        RefusedChange = RecordOf(machine, service)?.Refusal ?? "",
        Rollout = machine.Rollouts.StateOf(service.Service.Name) is { } rollout ? new RolloutState(rollout) { History = { withHistory ? RecordOf(machine, service)!.History : [] } } : null,
    };

    private static RolloutRecord? RecordOf(ProctorMachine machine, ServiceStep service) => machine.Planned.Rollouts.GetValueOrDefault(service.Service.Name)?.Record;

    private static IEnumerable<InstanceState> InstancesOn(NodeRecord node, Dictionary<string, ServiceStep> services)
    {
        var unreported = node.Assigned.Where(it => !node.Reported.ContainsKey(it.Key)).Select(it => new InstanceReport
        {
            Assignment = it.Value,
            Status = new InstanceStatus { Id = it.Key, Index = it.Value.Index, Instance = services.GetValueOrDefault(it.Value.Service)?.Service.Instance ?? it.Value.Service },
        });
        foreach (var report in node.Report.Instances.Where(report => report.Refusal.Length == 0 || report.Local).Concat(unreported))
        {
            var instance = InstanceStates.Describe(node.Id, node.Inventory, report);
            if (node.AwaySince is not null && instance.State != InstanceStates.Stopped)
                instance.State = InstanceStates.Unknown;
            var service = report.Local ? null : services.GetValueOrDefault(instance.Name);
            instance.List = service?.Service.List ?? node.Origins.GetValueOrDefault(report.Status.Id)?.List ?? instance.List;
            instance.Outdated = !report.Local && (!node.Assigned.ContainsKey(report.Status.Id) || service?.Outdated.Contains(report.Status.Id) == true);
            yield return instance;
        }
    }
}
