namespace Crux.Bench.Compose;

/// <summary>One round of an engine's times for five services, in milliseconds.</summary>
internal sealed record StartTimes(double UntilRunning, double UntilHealthy, double Unchanged)
{
    private const string HealthCheck = "healthcheck: {test: [CMD, /bin/busybox, 'true'], interval: 1s}";

    /// <summary>It leaves no container of its projects.</summary>
    public static async Task<StartTimes> MeasureAsync(IComposeEngine engine, CancellationToken cancellationToken)
    {
        var plain = ComposeProjects.Write(engine.Directory, "plain");
        var running = await ComposeRuns.TimeStartAsync(
            engine,
            plain,
            ComposeProjects.Services.Length,
            cancellationToken
        );
        // So that nothing of the start is left to do.
        await ComposeRuns.FinishAsync(engine.Up(plain, waits: true), cancellationToken);
        var unchanged = await ComposeRuns.TimeAsync(() => engine.Up(plain, waits: false), cancellationToken);
        await ComposeRuns.FinishAsync(engine.Down(plain), cancellationToken);

        var withChecks = ComposeProjects.Write(engine.Directory, "checked", HealthCheck);
        var healthy = await ComposeRuns.TimeAsync(() => engine.Up(withChecks, waits: true), cancellationToken);
        await ComposeRuns.FinishAsync(engine.Down(withChecks), cancellationToken);
        return new(running, healthy, unchanged);
    }
}
