using Crux.Intent;
using Crux.Overlay;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Scheduling.Rollouts;

namespace Crux.Operations.Services;

/// <summary>Shows and steers the rollouts of services.</summary>
public static class Rollouts
{
    /// <summary>The rollout of this service, or of all if the name is empty.</summary>
    public static async Task<Outcome<RolloutOverview>> ShowAsync(
        Session session,
        string name,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var services = await ReadAsync(client, name, cancellationToken);
        var output =
            name.Length > 0 ? await RolloutText.ReadLastOutputAsync(client, services[0], cancellationToken) : "";
        services.ForEach(service => session.Warn(RolloutText.Refusal(service) ?? ""));
        return new RolloutOverview(services, output);
    }

    public static async Task<Outcome<ChangeResult>> AwaitAsync(
        Session session,
        ServiceRequest request,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var name = request.Name;
        // The store's revision, so that a manifest or a publication of a moment ago is included.
        var reply =
            name.Length > 0
                ? await client.Calls.GetRevisionAsync(
                    new NameRequest { Name = name },
                    client.Options(cancellationToken)
                )
                : throw new Failure(ExitCode.Usage, "--wait needs the name of a service.");
        return await Waiting.FinishAsync(
            client,
            reply,
            $"Waiting for {name}.",
            request.Wait,
            new StateRequest { Service = name },
            new RolloutWait(isRevertWanted: false).OfUpdate,
            cancellationToken
        );
    }

    public static async Task<Outcome<ChangeResult>> ControlAsync(
        Session session,
        RolloutControlRequest request,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var (name, action, wait, ifState) = request;
        if (name == OverlayRules.Api && action == "promote")
            throw new Failure(
                ExitCode.Usage,
                "An update of fulcrum has no canary to promote. See 'crux update status fulcrum'."
            );
        // An older node would ignore the condition.
        if (ifState.Length > 0)
            await client.Node.DemandUpgradedFlockAsync(cancellationToken);
        var reply = await client.Calls.ControlRolloutAsync(
            new ControlRequest
            {
                Service = name,
                Action = action,
                IfState = ifState,
                OlderImage = request.OlderImage,
                OldSecrets = request.OldSecrets,
            },
            client.Options(cancellationToken)
        );
        var done = action switch
        {
            "pause" => $"The update of {name} is paused.",
            "resume" => $"The update of {name} goes on.",
            "promote" => $"The update of {name} goes on to its next wave.",
            _ when reply.Changed => $"The update of {name} is being reverted.",
            _ => $"The last update of {name} was already reverted.",
        };
        return await Waiting.FinishAsync(
            client,
            reply,
            done,
            wait,
            new StateRequest { Service = name },
            new RolloutWait(isRevertWanted: action == "revert").OfUpdate,
            cancellationToken
        );
    }

    /// <summary>The newest first.</summary>
    public static async Task<Outcome<List<(string Name, string State, RolloutSummary Summary)>>> ListHistoryAsync(
        Session session,
        string name,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var service = (await ReadAsync(client, name, cancellationToken))[0];
        return service
            .Rollout.History.Select(past => (service.Name, State: RolloutStates.Of(past.Phase), Summary: past))
            .Prepend((service.Name, service.Rollout.State, service.Rollout.Summary))
            .ToList();
    }

    private static async Task<List<ServiceState>> ReadAsync(
        PlacementClient client,
        string name,
        CancellationToken cancellationToken
    )
    {
        var state = await client.GetStateAsync(
            new StateRequest { Service = name, OmitInstances = true },
            cancellationToken
        );
        if (state.Unavailable.Length > 0)
            throw new Failure(ExitCode.Refused, state.Unavailable);
        PlacementText.DemandPlanned(state, name);
        client.Session.Warn(state.Holding);
        var services = state.Services.Where(service => service.Rollout is not null).ToList();
        return services.Count > 0 || name.Length == 0
            ? services
            : throw new Failure(
                ExitCode.No,
                state.Services is [{ Job: not null }]
                    ? $"{name} is a job, which has no rollout. See 'crux jobs {name}'."
                    : $"No applied list runs '{name}'. 'crux lists' shows what they run."
            );
    }
}
