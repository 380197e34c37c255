using Crux.Cli.Files;
using Crux.Cli.Text;
using Crux.Overlay;
using Grpc.Core;

namespace Crux.Cli.Overlay;

/// <summary>What the <c>crux update</c> commands do when the name is <c>fulcrum</c>. Each method gives the answer and returns the exit code.</summary>
/// <remarks>A <c>wait</c> is how long to wait without progress; null means not to wait.</remarks>
internal static class FulcrumUpdate
{
    public const string Name = OverlayRules.Api;

    /// <param name="to">An instance, <c>image</c>, or null for the newest published build.</param>
    public static Task<int> StartAsync(
        CommandRun run,
        NodeConnection node,
        string? keyPath,
        string? to,
        TimeSpan? wait,
        CancellationToken cancellationToken
    ) =>
        OrderAsync(
            run,
            node,
            keyPath,
            (orders, rollout) => orders.ChooseAsync(to, rollout, cancellationToken),
            wait,
            cancellationToken
        );

    /// <summary>Orders the same build anew, so a node on which it failed tries again.</summary>
    public static Task<int> ResumeAsync(
        CommandRun run,
        NodeConnection node,
        string? keyPath,
        TimeSpan? wait,
        CancellationToken cancellationToken
    ) =>
        OrderAsync(
            run,
            node,
            keyPath,
            (orders, rollout) => Task.FromResult(orders.Verify(Existing(rollout).Order)),
            wait,
            cancellationToken
        );

    public static Task<int> RevertAsync(
        CommandRun run,
        NodeConnection node,
        string? keyPath,
        TimeSpan? wait,
        CancellationToken cancellationToken
    ) =>
        OrderAsync(
            run,
            node,
            keyPath,
            (orders, rollout) =>
                Task.FromResult(
                    Existing(rollout).Previous.IsEmpty
                        ? new OverlayOrder()
                        : new OverlayOrder(orders.Verify(rollout.Previous)) { AllowOlder = true }
                ),
            wait,
            cancellationToken
        );

    public static async Task<int> StatusAsync(
        CommandRun run,
        NodeConnection node,
        TimeSpan? wait,
        CancellationToken cancellationToken
    )
    {
        var status = await GetStatusAsync(node, cancellationToken);
        if (wait is { } limit && OverlayRules.Read(status.Rollout.Order) is { } order)
            return await OverlayWait.RunAsync(run, node, order, limit, cancellationToken);
        OverlayText.Answer(run, status);
        run.Warn(OverlayText.ProblemOf(status) ?? status.Obstacle);
        return ExitCode.Ok;
    }

    public static async Task<int> PauseAsync(CommandRun run, NodeConnection node, CancellationToken cancellationToken)
    {
        var status = await new Overlays.OverlaysClient(node.Invoker).PauseAsync(
            new OverlayQuery(),
            node.WithinElection(cancellationToken)
        );
        run.Answer(
            () => FulcrumUpdateJson.Of(status),
            terminal =>
                terminal.Out.WriteLine(
                    "Paused; a node that is restarting finishes. Continue with 'crux update resume fulcrum'."
                )
        );
        return ExitCode.Ok;
    }

    public static async Task<int> HistoryAsync(CommandRun run, NodeConnection node, CancellationToken cancellationToken)
    {
        var updates = (await GetStatusAsync(node, cancellationToken))
            .Rollout.Updates()
            .Select(FulcrumPastUpdateJson.Of)
            .ToList();
        run.Answer(
            () => new FulcrumHistoryJson(Name, updates),
            terminal => OverlayText.WriteHistory(terminal, updates)
        );
        return ExitCode.Ok;
    }

    public static async Task<OverlayStatus> GetStatusAsync(NodeConnection node, CancellationToken cancellationToken) =>
        await new Overlays.OverlaysClient(node.Invoker).GetStatusAsync(
            new OverlayQuery(),
            node.WithinElection(cancellationToken)
        );

    private static OverlayRollout Existing(OverlayRollout rollout) =>
        rollout.Order.IsEmpty ? throw new Failure(ExitCode.Refused, OverlayText.NeverUpdated) : rollout;

    private static async Task<int> OrderAsync(
        CommandRun run,
        NodeConnection node,
        string? keyPath,
        Func<OverlayOrders, OverlayRollout, Task<OverlayOrder>> choose,
        TimeSpan? wait,
        CancellationToken cancellationToken
    )
    {
        var orders = await OverlayOrders.OpenAsync(node, keyPath, cancellationToken);
        var rollout = (await GetStatusAsync(node, cancellationToken)).Rollout;
        var signed = orders.Sign(await choose(orders, rollout), rollout);
        var order = OverlayRules.Read(signed)!;
        var (name, warning) = (OverlayRules.NameOf(order), "");
        using (var progress = new ProgressLine(run.Terminal))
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
        run.Answer(
            () => FulcrumUpdateJson.Of(status),
            terminal =>
                terminal.Out.WriteLine(
                    new Cell(
                        $"Updating to {name}, one node at a time.{(wait is null ? " Follow it with 'crux update status fulcrum'." : "")}"
                    ).Text
                )
        );
        run.Warn(warning);
        return wait is { } limit ? await OverlayWait.RunAsync(run, node, order, limit, cancellationToken) : ExitCode.Ok;
    }
}
