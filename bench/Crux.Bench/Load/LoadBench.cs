using Crux.Bench.Placement;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Load;

/// <summary>Services that sleep and scale.</summary>
internal static class LoadBench
{
    private static readonly string? Part = Environment.GetEnvironmentVariable("CRUX_PART");

    public static Bench Bench { get; } =
        new(
            "load",
            "Three nodes, of which the first serves routes and the third runs the services that sleep. "
                + "Then one leader with hollow nodes. [The method](../README.md#following-the-load) has the details.",
            RunAsync
        )
        {
            NotKept =
                Part is null && MeasurementCost.Nodes == MeasurementCost.DefaultNodes
                    ? null
                    : "Not kept, because CRUX_PART or CRUX_HOLLOW_NODES is set.",
        };

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken) =>
        [
            .. Part is "size" ? [] : await RunOnThreeNodesAsync(cancellationToken),
            .. Part is null or "size" ? await MeasurementCost.RunAsync(cancellationToken) : [],
        ];

    private static async Task<Row[]> RunOnThreeNodesAsync(CancellationToken cancellationToken)
    {
        await using var flock = await LabFlock.CreateAsync(3, cancellationToken);
        var crux = new CruxScheduler(flock);
        try
        {
            await crux.StartAsync(cancellationToken);
            await crux.ApplyAsync("edge", "ingress on name == \"node1\"", cancellationToken);
            var runs = new LoadRuns(flock, crux, cancellationToken);
            return
            [
                .. Part is null or "wake"
                    ? [await new WakeTimes(flock, crux, cancellationToken).CompareAsync()]
                    : Array.Empty<Row>(),
                .. Part is null or "rise" ? await runs.TimeRisesAsync() : [],
                .. Part is null or "cycles" ? await runs.CountFailuresAsync() : [],
                .. Part is null or "cost" ? [await runs.CompareRatesAsync()] : Array.Empty<Row>(),
            ];
        }
        finally
        {
            PlacementContest.Kill(flock.Lab.Hosts);
            await crux.CleanAsync();
        }
    }
}
