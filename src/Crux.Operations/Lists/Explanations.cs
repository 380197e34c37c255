using Crux.Operations.Ingress;
using Crux.Operations.Services;
using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>Finds how a service's nodes were chosen, and what keeps it from serving.</summary>
public static class Explanations
{
    private const int MaxOutOfPlaceShown = 5,
        MaxKernelActionsShown = 5;

    public static async Task<Outcome<ServiceExplanation>> ExplainAsync(
        Session session,
        string wanted,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);

        var state = await client.GetStateAsync(new StateRequest { Service = wanted }, cancellationToken);
        if (state.Unavailable.Length > 0)
            throw new Failure(ExitCode.Refused, state.Unavailable);
        PlacementText.DemandPlanned(state, wanted);
        if (wanted == "ingress" && state.Services.Count == 0)
            return new ServiceExplanation(
                state,
                Service: null,
                (await IngressRoutes.ShowAsync(session, default, cancellationToken)).Value
            );
        var service = state.Services.FirstOrDefault()
            ?? throw new Failure(ExitCode.No, DescribeUnlisted(wanted, state));
        var routes = await IngressRoutes.FindAsync(client, service.Name, cancellationToken);
        IngressRoutes.Warn(session, routes);
        if (service.Ready < service.Wanted)
            await BackupText.WarnOfLostVolumesAsync(new(session, client.Node, cancellationToken), service.Name);
        session.Warn(state.Holding);
        PlacementText.WarnOfProctor(session, state);
        foreach (
            var instance in PlacementText
                .InOrder(state.Instances)
                .Where(it => it.OutOfPlace.Length > 0)
                .Take(MaxOutOfPlaceShown)
        )
            session.Warn(PlacementText.OutOfPlace(instance));
        WarnOfKernel(session, state);
        session.Warn(RolloutText.Refusal(service) ?? "");
        return new ServiceExplanation(state, service, routes);
    }

    private static void WarnOfKernel(Session session, PlacementState state)
    {
        var actions = PlacementText
            .InOrder(state.Instances)
            .SelectMany(instance =>
                instance.Status.KernelActions.Select(action => (Instance: instance, Action: action))
            )
            .OrderBy(it => (!it.Action.Recent, it.Action.Kind))
            .ToList();
        foreach (var (instance, action) in actions.Take(MaxKernelActionsShown))
            session.Warn(PlacementText.Describe(instance, action));
        if (actions.Count > MaxKernelActionsShown)
            session.Warn(
                $"The kernel has enforced a limit in {PlacementText.Count(actions.Count - MaxKernelActionsShown, "more case")}. The JSON has all."
            );
    }

    private static string DescribeUnlisted(string name, PlacementState state) =>
        state is { Hold: not null, Instances.Count: > 0 }
            ? $"No applied list runs '{name}'. Its instances keep running during the hold; 'crux hold' shows what a release would stop."
            : $"No applied list runs '{name}'. 'crux lists' shows what they run.";
}
