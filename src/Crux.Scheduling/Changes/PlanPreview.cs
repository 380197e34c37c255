using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Holds;

namespace Crux.Scheduling.Changes;

/// <summary>What a changed list, lost nodes or the end of a hold would do, for <c>crux plan</c>, <c>whatif</c> and <c>hold</c>.</summary>
public sealed class PlanPreview
{
    /// <summary>Steps named for one service; the totals count all.</summary>
    private const int MaxSteps = 100;

    private readonly Situation _situation;
    private readonly PreviewRequest _request;
    private readonly IntentSnapshot _intent;
    private readonly TriedChange? _change;
    private readonly AppliedList? _list;
    private readonly Situation _present;
    private readonly PlanSteps _steps,
        _unchanged;
    private readonly Dictionary<string, ListedService> _before,
        _after;

    /// <exception cref="RefusalException">The list could not be applied.</exception>
    public PlanPreview(Situation situation, PreviewRequest request)
    {
        // Nodes that have yet to report would seem to run nothing.
        if ((request.EachNode || request.LostKey.Length > 0) && situation.Restraint == Restraint.Starting)
            throw new RefusalException(
                "The scheduler has just started, and waits for the nodes to report. Try again in a moment."
            );
        _present = situation;
        _situation = situation with { Restraint = Restraint.None };
        _unchanged = new(_situation, isRelease: false);
        _request = request;
        _intent = situation.Intent;
        _before = _after = situation.Catalog.Effective.ToDictionary(service => service.Name);
        if (request.List is not null)
        {
            _change = new TriedChange(situation, request);
            var list = _list = _change.List;
            var others = _before.Values.Where(service => service.List != list.Name);
            _after = _change.Services.UnionBy(others, service => service.Name).ToDictionary(service => service.Name);
            if (list.Ingress is not null || _intent.IngressList?.Name == list.Name)
                _situation = _situation with { TriedIngress = list };
            _situation = _situation with { Catalog = _change.Catalog, TriedList = list };
            _intent = _situation.Intent.With(list);
        }
        _steps = new(_situation, request.Release);
    }

    private string Horde => _request.List?.Horde ?? _request.Horde;

    /// <exception cref="RefusalException">No node matches the lost ones.</exception>
    public PreviewReply Compute()
    {
        if (_request.EachNode)
            return new LossSurvey(_situation, _request).Compute();
        var nodes = _situation.PlanNodes();
        var isLost = nodes.ToLookup(node =>
            _request.LostKey.Length > 0 && node.ValueOf(_request.LostKey) == _request.LostValue
        );
        if (_request.LostKey.Length > 0 && !isLost.Contains(true))
            throw new RefusalException(
                $"No node matches {_request.LostKey} '{_request.LostValue}'. 'crux members --attributes' lists the nodes."
            );

        var drained = _request.Drains ? isLost[true].Select(node => node with { IsDraining = true }) : [];
        var table = _situation.NewTable([.. isLost[false], .. drained]);
        var withoutNodes = isLost.Contains(true) ? new NodeTrial(_situation, _request, isLost[true]) : null;
        var trial = new ChangeTrial(_situation, table);
        var unlisted = _request.Release
            ? _situation.Book.Services.Where(name => !_situation.Catalog.Services.ContainsKey(name)).ToList()
            : [];
        trial.Drop(_before.Keys.Except(_after.Keys).Concat(unlisted));
        var verdicts = trial.Judge([.. _after.Values.Where(service => service.List == _list?.Name)], pending: []);
        var others = _after.Values.Where(service => service.List != _list?.Name);
        var plans = _situation.PlanAll(table, others, withoutNodes is null ? null : withoutNodes.InputFor);
        if (_request.Release)
            plans = PlanAfterStops(plans, table);
        foreach (var verdict in verdicts)
            plans[verdict.Service.Name] = verdict.Plan;
        var drain = withoutNodes?.Drain;
        drain?.Judge(plans);

        var misfits = verdicts.SelectMany(verdict => WarningsOf(verdict, table));
        var reply = new PreviewReply
        {
            Nodes = (uint)isLost[false].Count(),
            LostNodes = { isLost[true].Select(node => node.Name).Order(StringComparer.Ordinal) },
            Warnings =
            {
                _intent.FindDanglingNames(Horde),
                _intent.FindPortClashes(Horde),
                _intent.FindUnpublished(Horde),
                misfits,
            },
            Admission = AdmissionPreview.Judge(_situation, Horde, _list, _request.Revert, nodes),
            ListsRevision = _intent.ListsLock,
            Stops = { verdicts.Select(verdict => verdict.Stop).OfType<UnreplacedStop>() },
        };
        var shrinking = verdicts.Where(verdict => verdict.Shrinks).Select(verdict => verdict.Service.Name).ToHashSet();
        var names = _before.Keys.Union(_after.Keys).Union(unlisted).Where(name => ServiceNames.IsIn(Horde, name));
        foreach (var name in names.Order(StringComparer.Ordinal))
            AddChange(reply, name, plans.GetValueOrDefault(name), table, shrinking.Contains(name), drain);
        AddIngress(reply, table.Nodes);
        withoutNodes?.AddTo(reply, plans);
        _change?.AddTo(reply);
        if (_list is not null)
            new CopyPreview(_situation, _list, table, _request.Store).AddTo(reply);
        foreach (var list in _intent.Lists.Values.Where(it => _request.Release && it.WithReplicas.Count > 0))
            new CopyPreview(_situation, list, table, store: null).AddPendingTo(reply);
        return reply;
    }

    private void AddIngress(PreviewReply reply, IReadOnlyList<PlanNode> nodes)
    {
        if (Horde.Length > 0)
            return;
        var (before, after) = (_situation.Intent.IngressList?.Ingress, _intent.IngressList?.Ingress);
        if (!(before?.Lines ?? []).SequenceEqual(after?.Lines ?? []))
            reply.Services.Add(
                new ServiceChange
                {
                    Name = "ingress",
                    Before = { before?.Lines ?? [] },
                    After = { after?.Lines ?? [] },
                }
            );
        if (after is not null && !nodes.Any(after.Includes))
            reply.Warnings.Add(
                $"No node is in the set of 'ingress on {after.On.Text}'. See 'crux members --attributes'."
            );
        if (before is not null && after is null)
            reply.Warnings.Add("Without the 'ingress' statement, no route is served.");
    }

    // Services with 'on nodes(x)' follow the instances of x that stop, so each round may find more of them.
    private Dictionary<string, ServicePlan> PlanAfterStops(Dictionary<string, ServicePlan> plans, PlanningTable table)
    {
        var stopped = new HashSet<Slot>();
        while (ListStops(plans).Except(stopped).ToList() is [_, ..] further)
        {
            stopped.UnionWith(further);
            plans = (_situation with { Stopped = stopped }).PlanAll(table, _after.Values);
        }
        return plans;
    }

    private IEnumerable<Slot> ListStops(Dictionary<string, ServicePlan> plans) =>
        plans.SelectMany(plan =>
            plan.Value.Misplaced.Where(it => !_steps.Stays(it, _after[plan.Key])).Select(it => it.Slot)
        );

    private IEnumerable<string> WarningsOf(ChangeVerdict verdict, PlanningTable table)
    {
        var service = verdict.Service;
        if (
            service.IsJob
            || verdict.Stop is not null
            || !_before.TryGetValue(service.Name, out var old)
            || old.Digest == service.Digest
        )
            return [];
        // Not the verdict's own problem, because the list of a preview is not signed.
        var misfit = Fit.FindWrongArch(service, verdict.Plan, table) ?? verdict.Shortage;
        return misfit is null ? [] : [$"The change of {service.Name} would be refused: {misfit}."];
    }

    // A plan is the difference that its command makes. What a rollout, a drain or a hold has yet to do is no part of that.
    private List<PlanStep> KeepCaused(List<PlanStep> steps, ListedService? present, ListedService? next)
    {
        var supposesChange = _list is not null || _request.LostKey.Length > 0;
        if (steps.Count == 0 || !supposesChange || present is null || present.Digest != next?.Digest)
            return steps;
        var pending = _unchanged.ListPending(present).Select(KeyOf).ToHashSet();
        return steps.FindAll(step => !pending.Contains(KeyOf(step)));

        // The node that a step leads to is a forecast.
        static (string, int, string) KeyOf(PlanStep step) => (step.Action, step.Index, step.From);
    }

    private void AddChange(
        PreviewReply reply,
        string name,
        ServicePlan? plan,
        PlanningTable table,
        bool shrinks,
        DrainTrial? drain
    )
    {
        var service = _after.GetValueOrDefault(name);
        var present = _before.GetValueOrDefault(name);
        var planned = KeepCaused(_steps.List(service, plan, name, shrinks).ToList(), present, service);
        var steps = (drain is null || plan is null ? planned : drain.Select(plan, planned))
            .OrderBy(step => step.Index)
            .ToList();
        new StepWaits(_present, _after, _request).AddTo(steps, name, plan);
        // A drain names what stays, in place of what has no node.
        var isAsked = _list is null ? drain is null : service?.List == _list.Name;
        // The list's scheduled jobs start nothing now, but must have a node when their time comes.
        if (service is { Statement.Schedule: not null } && service.List == _list?.Name && _situation.IsIdle(service))
            plan = table
                .Copy()
                .Plan(_situation.InputFor(service) with { Service = _situation.Confine(service.Statement) });
        var change = new ServiceChange
        {
            Name = name,
            Before = { present?.Lines ?? [] },
            NamesChange = present is not null && service is not null && present.NamesDigest != service.NamesDigest,
            After = { service?.Lines ?? [] },
            Wanted = plan?.Wanted ?? 0,
            Unplaced = plan?.Unplaced ?? 0,
            Rules = { plan?.Rules.Select(rule => new RuleEffect { Rule = rule.Rule, Removed = rule.Removed }) ?? [] },
            Totals = { steps.CountBy(step => step.Action).ToDictionary() },
            Steps = { steps.Take(MaxSteps) },
            Waiting = steps.Count(step => step.After.Length > 0),
        };
        if (isAsked && plan is { Wanted: 0, Service.Max: > 0 })
        {
            var needs = plan.Rules.Where(rule =>
                rule.Removed > 0 && plan.Service.Needs.Any(need => need.Text == rule.Rule)
            );
            reply.Warnings.AddRange(needs.Select(rule => $"{name} would run nowhere: {rule.Rule}."));
        }
        var isChanged = change.NamesChange || !change.Before.Equals(change.After);
        if (steps.Count > 0 || isChanged || (change.Unplaced > 0 && isAsked))
            reply.Services.Add(change);
    }
}
