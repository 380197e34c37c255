using Crux.Khan;
using Crux.Operations.Ingress;
using Crux.Operations.Services;
using Crux.Scheduling;
using Crux.Scheduling.Changes;

namespace Crux.Operations.Lists;

/// <summary>What proctor would do with a list, or without some nodes. Nothing is changed.</summary>
public static class ListPlans
{
    public static async Task<Outcome<ListPlan>> PlanAsync(
        Session session,
        PlanListRequest request,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var (source, overrides) = request;
        if (source.NamesProject(session.Caller))
        {
            var draft = await ComposeProjects.PreviewAsync(client, source, overrides, cancellationToken);
            return await PlanAsync(client, draft, overrides, planId: null, cancellationToken);
        }
        var file = await ListFile.ReadAsync(client, source.Target!, keyPath: null, cancellationToken);
        await client.Node.DemandUpgradedFlockAsync(cancellationToken);
        var list = await file.ResolveAsync(client, keyPath: null, overrides, cancellationToken);
        // Before the preview, so that a change between the two makes the id stale, and not the plan.
        var planId = session.Caller.IsProgram
            ? ListConditions.PlanIdOf(
                file.WithoutSalts(list),
                (await client.GetListsAsync(file.Name, cancellationToken)).FirstOrDefault()
            )
            : null;
        return await PlanAsync(client, new ListDraft(list), overrides, planId, cancellationToken);
    }

    public static async Task<Outcome<ListPlan>> PlanAsync(
        PlacementClient client,
        ListDraft draft,
        ListOverrides overrides,
        string? planId,
        CancellationToken cancellationToken
    )
    {
        await SharedAddressCheck.DemandFreeAsync(client.Session, KhanList.Read(draft.Body.Source), cancellationToken);
        var preview = await draft.PreviewAsync(client, cancellationToken);
        var judged = Judge(client.Session, preview, overrides, planId, draft.RollbackTo > 0 ? "rollback" : "apply");
        return judged with { Value = judged.Value with { Settings = draft.ListSettings() } };
    }

    public static async Task<Outcome<ListPlan>> PlanLossAsync(
        Session session,
        LossRequest loss,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        if (loss.Drains)
            await client.Node.DemandUpgradedFlockAsync(cancellationToken);
        var request = new PreviewRequest
        {
            LostKey = loss.Attribute,
            LostValue = loss.Value,
            Drains = loss.Drains,
            MovesVolumes = loss.MovesVolumes,
        };
        var reply = await client.Calls.PreviewAsync(request, client.Options(cancellationToken));
        reply.Admission = null;
        if (!loss.Drains)
        {
            AddressLosses.AddToLoss(reply, await IngressRoutes.ListAddressesAsync(client, cancellationToken));
            return Judge(session, reply, new(), planId: null);
        }
        var isStuck = reply.Staying.Any(it => it.Cause != StayCauses.Job);
        return new(new ListPlan(reply, [], PlanId: null), isStuck ? ExitCode.No : ExitCode.Ok);
    }

    /// <summary>Tries the loss of each node by itself. The answer is no if any takes something down.</summary>
    public static async Task<Outcome<LossesJson>> SurveyLossesAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        // An earlier release would ignore the question, and so answer "none".
        await client.Node.DemandUpgradedFlockAsync(cancellationToken);
        var reply = await client.Calls.PreviewAsync(new() { EachNode = true }, client.Options(cancellationToken));
        foreach (var warning in reply.Warnings)
            session.Warn(warning);
        AddressLosses.AddToSurvey(reply, await IngressRoutes.ListAddressesAsync(client, cancellationToken));
        var answer = LossesJson.Of(reply);
        return new(answer, answer.Safe ? ExitCode.Ok : ExitCode.No);
    }

    /// <summary>Warns of what would keep the previewed change from succeeding. If there is any such thing, the answer is no.</summary>
    public static Outcome<ListPlan> Judge(
        Session session,
        PreviewReply reply,
        ListOverrides overrides,
        string? planId,
        string command = "apply"
    )
    {
        var objections = overrides.FindStanding(reply);
        foreach (var warning in reply.Warnings.Concat(reply.CopyWarnings))
            session.Warn(warning);
        foreach (var service in reply.Services.Where(service => service.Unplaced > 0))
            session.Warn(PlacementText.Shortfall(service.Name, service.Wanted, service.Unplaced, service.Rules));
        if (reply.Stops.Count > 0)
            session.Warn($"'crux apply' needs --allow-stop, because this stops {StopText.Describe(reply.Stops)}");
        foreach (var objection in objections)
            session.Warn($"'crux {command}' would refuse this. {objection.Text}");
        var isDenied = VerdictJson.Of(reply.Admission) is { Admitted: false };
        var isRefused = reply.Stops.Count > 0 || objections.Count > 0 || isDenied;
        var code = isRefused || reply.Services.Any(service => service.Unplaced > 0) ? ExitCode.No : ExitCode.Ok;
        return new(new ListPlan(reply, objections, planId), code);
    }
}
