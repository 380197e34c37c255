using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Rollouts;

namespace Crux.Scheduling.Proctor;

/// <summary>What a changed list or lost nodes would do, for <c>crux plan</c> and <c>crux whatif</c>. It copies what it needs, so it can plan while proctor goes on.</summary>
internal sealed class PlanPreview
{
    /// <summary>Steps named for one service; the totals count all.</summary>
    private const int MaxSteps = 100;

    private readonly PreviewRequest _request;
    private readonly IntentSnapshot _intent;
    private readonly List<ListedService> _before, _after;
    private readonly PlanInput _input;
    private readonly Catalog _catalog;
    private readonly AppliedList? _list;
    private readonly HashSet<string> _idle;
    private readonly ILookup<string, PlacedInstance> _instances;

    /// <exception cref="RefusalException">The list could not be applied.</exception>
    public PlanPreview(ProctorMachine machine, PreviewRequest request, Instant now)
    {
        (_request, _intent, _before, _after) = (request, machine.Intent, [.. machine.Catalog.Effective], [.. machine.Catalog.Effective]);
        _catalog = machine.Catalog;
        if (request.List is not null)
        {
            var list = _list = AppliedList.Of(request.List);
            if ((list.Problem is { } problem ? $"The list can't be used: {problem}." : _intent.FindConflict(list)) is { } refusal)
                throw new RefusalException(refusal);
            _after = [.. _intent.Bound(list).UnionBy(_before.Where(service => service.List != list.Name), service => service.Name)];
            _intent = _intent.With(list);
        }
        _input = machine.InputFor(_after, now);
        // The list's scheduled jobs start nothing now, but must have a node when their time comes.
        _idle = [.. _after.Where(service => service.List == _list?.Name && service.Statement.Schedule is not null && machine.IsIdle(service, now)).Select(service => service.Name)];
        _instances = machine.Instances().ToLookup(instance => instance.Assignment.Service);
    }

    public PreviewReply Compute()
    {
        var lost = _input.Nodes.Where(node => _request.LostKey.Length > 0 && node.ValueOf(_request.LostKey) == _request.LostValue).ToList();
        if (_request.LostKey.Length > 0 && lost.Count == 0)
            throw new RefusalException($"No node matches {_request.LostKey} '{_request.LostValue}'. 'crux members --attributes' lists the nodes.");
        var lostIds = lost.Select(node => node.Id).ToHashSet();
        var plans = Planner.Plan(_input with { Nodes = [.. _input.Nodes.Where(node => !lostIds.Contains(node.Id))] }).ToDictionary(plan => plan.Service.Name);
        var (before, after) = (_before.ToDictionary(it => it.Name), _after.ToDictionary(it => it.Name));
        var names = _input.Nodes.ToDictionary(node => node.Id, node => node.Name);
        var horde = _request.List?.Horde ?? _request.Horde;
        var reply = new PreviewReply
        {
            Nodes = (uint)(_input.Nodes.Count - lost.Count),
            LostNodes = { lost.Select(node => node.Name).Order(StringComparer.Ordinal) },
            Warnings = { _intent.FindDanglingNames(horde), _intent.FindPortClashes(horde) },
            Admission = AdmissionPreview.Judge(_catalog, horde, _list, _request.Revert, _input),
            ListsRevision = _intent.ListsLock,
        };
        foreach (var name in before.Keys.Union(after.Keys).Where(name => ServiceNames.IsIn(horde, name)).Order(StringComparer.Ordinal))
        {
            var (service, plan) = (after.GetValueOrDefault(name), plans.GetValueOrDefault(name));
            var steps = Steps(service, plan?.Slots ?? [], _instances[name], names).OrderBy(step => step.Index).ToList();
            if (_idle.Contains(name))
                plan = Planner.Plan(_input with { Services = [.. _input.Services.Select(it => it.Name == name ? _intent.Hordes.Map.Confine(service!.Statement) : it)] }).First(it => it.Service.Name == name);
            var change = new ServiceChange
            {
                Name = name,
                Before = { before.GetValueOrDefault(name)?.Lines ?? [] },
                After = { service?.Lines ?? [] },
                Wanted = plan?.Wanted ?? 0,
                Unplaced = plan?.Unplaced ?? 0,
                Rules = { plan is null ? [] : StateView.RulesOf(plan) },
                Totals = { steps.CountBy(step => step.Action).ToDictionary() },
                Steps = { steps.Take(MaxSteps) },
            };
            if (service is { IsJob: false } && before.TryGetValue(name, out var old) && old.Digest != service.Digest && Fit.FindProblem(service, plan!, _input.Nodes, _instances[name]) is { } misfit)
                reply.Warnings.Add($"The change of {name} would be refused: {misfit}.");
            var isAsked = _list is null || service?.List == _list.Name;
            if (isAsked && plan is { Wanted: 0, Service.Max: > 0 })
                reply.Warnings.AddRange(plan.Rules.Where(rule => rule.Removed > 0 && plan.Service.Needs.Any(need => need.Text == rule.Rule)).Select(rule => $"{name} would run nowhere: {rule.Rule}."));
            if (steps.Count > 0 || !change.Before.Equals(change.After) || (change.Unplaced > 0 && isAsked))
                reply.Services.Add(change);
        }
        return reply;
    }

    private static IEnumerable<PlanStep> Steps(ListedService? service, IReadOnlyList<Slot> slots, IEnumerable<PlacedInstance> instances, Dictionary<NodeId, string> names)
    {
        var byIndex = instances.ToLookup(instance => instance.Assignment.Index);
        foreach (var slot in slots)
        {
            var there = byIndex[slot.Index].Where(instance => instance.Node == slot.Node).ToList();
            if (there.Exists(instance => instance.Assignment.Digest == service!.Digest || (service.IsJob && instance.Assignment.Run > 0)))
                continue;
            var old = there.FirstOrDefault() ?? byIndex[slot.Index].FirstOrDefault();
            yield return new PlanStep { Action = old is null ? "start" : there.Count > 0 ? "replace" : "move", Index = slot.Index, From = old is null ? "" : names[old.Node], To = names[slot.Node] };
        }
        foreach (var surplus in byIndex.ExceptBy(slots.Select(slot => slot.Index), group => group.Key))
            yield return new PlanStep { Action = "stop", Index = surplus.Key, From = names[surplus.First().Node] };
    }
}
