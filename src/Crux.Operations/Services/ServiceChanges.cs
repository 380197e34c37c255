using Crux.Placement;
using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>Replaces or moves instances without a change to their lists.</summary>
public static class ServiceChanges
{
    public static async Task<Outcome<ChangeResult>> RestartAsync(
        Session session,
        RestartRequest request,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var name = request.Name;
        var watched = new StateRequest { Service = name, IncludeTroubles = request.GoesBack };
        // The old instances of a stalled rollout are unsettled, so a summary has them all.
        var summary = new StateRequest(watched) { KeepUnsettled = true, SummarizeAbove = SummaryText.MaxInstances };
        summary.OmitInstances = !request.Wait.IsAsked;
        // A restart needs no proctor, unless it is waited for.
        var before = await (
            request.Wait.IsAsked
                ? client.GetStateAsync(summary, cancellationToken)
                : Waiting.LookAsync(client, summary, cancellationToken)
        );
        var replaced = before.Instances.Select(instance => instance.Status.Id).ToHashSet();
        var restart = new NameRequest { Name = name, Back = request.GoesBack };
        var reply = await client.Calls.RestartAsync(restart, client.Options(cancellationToken));
        var delay = before.Services is [var service] ? RolloutText.FindRestartDelay(service) : null;
        if (delay is not null && !request.Wait.IsAsked)
            reply.Warnings.Add(delay);
        return await Waiting.FinishAsync(
            client,
            reply,
            delay is null ? $"Restarting {name}." : $"The restart of {name} waits for its update.",
            request.Wait,
            watched,
            state => request.GoesBack ? RolloutWait.OfReturn(state, replaced) : RolloutWait.OfRestart(state, replaced),
            cancellationToken
        );
    }

    public static async Task<Outcome<ChangeResult>> RebalanceAsync(
        Session session,
        WaitChoice wait,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var reply = await client.Calls.RebalanceAsync(new RebalanceRequest(), client.Options(cancellationToken));
        var moved = new HashSet<string>();
        return await Waiting.FinishAsync(
            client,
            reply,
            "Rebalancing.",
            wait,
            new StateRequest(),
            state =>
            {
                var leaving = state
                    .Instances.Where(instance => instance.Outdated)
                    .Select(instance => instance.Status.Id)
                    .ToList();
                moved.UnionWith(leaving);
                return new WaitVerdict(
                    !state.Rebalancing && leaving.Count == 0,
                    $"{PlacementText.Count(moved.Count - leaving.Count, "instance")} moved, {leaving.Count} moving"
                );
            },
            cancellationToken
        );
    }
}
