using Crux.Machines.Registry;
using Crux.Operations.Services;
using Crux.Overlay;
using Grpc.Core;

namespace Crux.Operations.Overlay;

/// <summary>What the <c>crux update</c> commands do when the name is <c>fulcrum</c>.</summary>
public static class FulcrumUpdate
{
    public const string Name = OverlayRules.Api;

    /// <summary>The request names an instance, <c>image</c>, or nothing for the newest published build.</summary>
    public static Task<Outcome<OverlayStatus>> StartAsync(
        Session session,
        UpdateServiceRequest request,
        CancellationToken cancellationToken
    ) =>
        OrderAsync(
            session,
            (orders, rollout) => orders.ChooseAsync(request.To, rollout, cancellationToken),
            request.Wait,
            cancellationToken
        );

    /// <summary>Orders the same build anew, so a node on which it failed tries again.</summary>
    public static Task<Outcome<OverlayStatus>> ResumeAsync(
        Session session,
        WaitChoice wait,
        CancellationToken cancellationToken
    ) =>
        OrderAsync(
            session,
            (orders, rollout) => Task.FromResult(orders.Verify(Existing(rollout).Order)),
            wait,
            cancellationToken
        );

    public static Task<Outcome<OverlayStatus>> RevertAsync(
        Session session,
        WaitChoice wait,
        CancellationToken cancellationToken
    ) =>
        OrderAsync(
            session,
            (orders, rollout) =>
                Task.FromResult(
                    Existing(rollout).Previous.IsEmpty
                        ? new OverlayOrder()
                        : new OverlayOrder(orders.Verify(rollout.Previous)) { AllowOlder = true }
                ),
            wait,
            cancellationToken
        );

    public static async Task<Outcome<OverlayStatus>> StatusAsync(
        Session session,
        WaitChoice wait,
        CancellationToken cancellationToken
    )
    {
        var status = await GetStatusAsync(session.Node, cancellationToken);
        if (wait.IsAsked && OverlayRules.Read(status.Rollout.Order) is { } order)
            return await OverlayWait.RunAsync(session, order, wait.Limit, known: null, cancellationToken);

        session.Warn(OverlayText.ProblemOf(status) ?? status.Obstacle);
        return status;
    }

    public static async Task<Outcome<OverlayStatus>> PauseAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var status = await new Overlays.OverlaysClient(node.Invoker).PauseAsync(
            new OverlayQuery(),
            node.WithinElection(cancellationToken)
        );
        return status;
    }

    public static async Task<Outcome<FulcrumHistoryJson>> HistoryAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var updates = (await GetStatusAsync(session.Node, cancellationToken))
            .Rollout.Updates()
            .Select(FulcrumPastUpdateJson.Of)
            .ToList();
        return new FulcrumHistoryJson(Name, updates);
    }

    public static async Task<OverlayStatus> GetStatusAsync(NodeConnection node, CancellationToken cancellationToken) =>
        await new Overlays.OverlaysClient(node.Invoker).GetStatusAsync(
            new OverlayQuery(),
            node.WithinElection(cancellationToken)
        );

    private static OverlayRollout Existing(OverlayRollout rollout) =>
        rollout.Order.IsEmpty ? throw new Failure(ExitCode.Refused, OverlayText.NeverUpdated) : rollout;

    private static async Task<Outcome<OverlayStatus>> OrderAsync(
        Session session,
        Func<OverlayOrders, OverlayRollout, Task<OverlayOrder>> choose,
        WaitChoice wait,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var orders = await OverlayOrders.OpenAsync(node, session.Options.KeyPath, cancellationToken);
        var rollout = (await GetStatusAsync(node, cancellationToken)).Rollout;
        var signed = orders.Sign(await choose(orders, rollout), rollout);
        var order = OverlayRules.Read(signed)!;
        var (name, warning) = (OverlayRules.NameOf(order), "");
        using (var progress = session.StartProgress())
        {
            using var call = new Overlays.OverlaysClient(node.Invoker).Start(
                new StartOverlayRequest { Order = signed },
                cancellationToken: cancellationToken
            );
            await foreach (var step in call.ResponseStream.ReadAllAsync(cancellationToken))
            {
                warning += step.Warning;
                if (step.Nodes > 0)
                    progress.Show($"{step.Checked} of {step.Nodes} nodes have fetched and checked {name}");
            }
        }
        var status = await OverlayWait.TryLookAsync(node, cancellationToken)
            ?? new OverlayStatus
            {
                Rollout = new OverlayRollout { Order = signed, Phase = OverlayPhase.Running },
            };
        session.Report(
            OneLine.Of(
                $"Updating to {name}, one node at a time.{(wait.IsAsked ? "" : " Follow it with 'crux update status fulcrum'.")}"
            )
        );
        session.Warn(warning);
        return wait.IsAsked
            ? await OverlayWait.RunAsync(session, order, wait.Limit, FulcrumUpdateJson.Of(status), cancellationToken)
            : status;
    }
}
