using Crux.Bench.Placement;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Compose;

/// <summary>Runs the same Compose files with Crux and with Docker.</summary>
internal static class ComposeContest
{
    private const int Few = 30,
        Many = 300,
        ForMemory = 100,
        CpuRounds = 3;

    private static readonly string? Part = Environment.GetEnvironmentVariable("CRUX_PART");

    public static Bench Bench { get; } =
        new(
            "compose",
            "The same Compose files of five services, each with a cached busybox image, on one node of Crux and on Debian's Docker with Docker Compose. "
                + $"Times are the medians of {ProgramsContest.Rounds} rounds in turns, and CPU times those of {CpuRounds} new nodes for each size. "
                + "[The method](../README.md#compose-beside-docker) has the details.",
            RunAsync
        )
        {
            NotKept = Part is null ? null : "Not kept, because CRUX_PART chose a part.",
        };

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        if (!DockerEngine.IsInstalled)
            throw new InvalidOperationException(
                "Docker or Docker Compose is missing. 'bench/run compose' unpacks both."
            );
        return
        [
            .. Part is null or "times" ? await CompareTimesAsync(cancellationToken) : [],
            .. Part is null or "cpu" ? await CompareSizesAsync(cancellationToken) : [],
            .. Part is null or "memory" ? await CompareMemoryAsync(cancellationToken) : [],
        ];
    }

    private static async Task<Row[]> CompareTimesAsync(CancellationToken cancellationToken)
    {
        await using var crux = await CruxEngine.StartAsync(cancellationToken);
        await using var docker = await DockerComposeEngine.StartAsync(cancellationToken);
        await WarmAsync(crux, cancellationToken);
        await WarmAsync(docker, cancellationToken);
        var rounds = new List<(StartTimes Crux, StartTimes Docker)>();
        while (rounds.Count < ProgramsContest.Rounds)
        {
            var ours = await StartTimes.MeasureAsync(crux, cancellationToken);
            rounds.Add((ours, await StartTimes.MeasureAsync(docker, cancellationToken)));
        }
        return
        [
            RowOf("five services, until all their processes run", "up -d", 0.5, times => times.UntilRunning),
            RowOf("the same with health checks, until --wait returns", "up --wait", 1.0, times => times.UntilHealthy),
            RowOf("an apply that changes nothing", "up -d", 0.5, times => times.Unchanged),
        ];

        Row RowOf(string what, string command, double aim, Func<StartTimes, double> choose)
        {
            var ours = ProgramsContest.Median(rounds.Select(round => choose(round.Crux)));
            var theirs = ProgramsContest.Median(rounds.Select(round => choose(round.Docker)));
            var result = ProgramsContest.Ratio((ours, theirs), $"docker compose {command}", "ms");
            return new(what, result, Invariant($"<= {aim:0.0}x"), ours <= aim * theirs);
        }
    }

    private static async Task<Row[]> CompareSizesAsync(CancellationToken cancellationToken)
    {
        const int Aim = 12;
        var rounds = new List<(EngineCost Few, EngineCost Many)>();
        while (rounds.Count < CpuRounds)
        {
            var few = await MeasureCruxAsync(Few, cancellationToken);
            rounds.Add((few, await MeasureCruxAsync(Many, cancellationToken)));
        }
        var rest = $"{EngineCost.Rest.TotalSeconds} s";
        return
        [
            RowOf($"the CPU of Crux's daemons for starting {Many} containers, against {Few}", cost =>
                cost.StartCpuSeconds
            ),
            RowOf($"the same during {rest} at rest", cost => cost.RestCpuSeconds),
            RowOf("the time until those run", cost => cost.StartSeconds) with
            {
                Goal = "",
                Held = true,
            },
        ];

        Row RowOf(string what, Func<EngineCost, double> choose)
        {
            var few = ProgramsContest.Median(rounds.Select(round => choose(round.Few)));
            var many = ProgramsContest.Median(rounds.Select(round => choose(round.Many)));
            var result = Invariant($"{many / few:0.0}x: {many:0.00} against {few:0.00} s");
            return new(what, result, $"<= {Aim}x", many <= Aim * few);
        }
    }

    private static async Task<Row[]> CompareMemoryAsync(CancellationToken cancellationToken)
    {
        const double Aim = 0.25;
        var ours = await MeasureCruxAsync(ForMemory, cancellationToken);
        await using var docker = await DockerComposeEngine.StartAsync(cancellationToken);
        await WarmAsync(docker, cancellationToken);
        var theirs = await EngineCost.MeasureAsync(docker, ForMemory, cancellationToken);
        var memory = ProgramsContest.Ratio((ours.BytesEach / 1_000, theirs.BytesEach / 1_000), "Docker's", "kB");
        var start = ProgramsContest.Ratio(
            (ours.StartSeconds * 1_000, theirs.StartSeconds * 1_000),
            "docker compose up -d",
            "ms"
        );
        return
        [
            new(
                $"the engine's memory for each of {ForMemory} containers",
                memory,
                Invariant($"<= {Aim}x"),
                ours.BytesEach <= Aim * theirs.BytesEach
            ),
            Row.OfCount("the time until those run", start),
        ];
    }

    // A node remembers its stopped instances, which would add to the next measurement. So each gets a new node.
    private static async Task<EngineCost> MeasureCruxAsync(int containers, CancellationToken cancellationToken)
    {
        await using var crux = await CruxEngine.StartAsync(cancellationToken);
        await WarmAsync(crux, cancellationToken);
        var cost = await EngineCost.MeasureAsync(crux, containers, cancellationToken);
        Console.WriteLine(
            Invariant(
                $"    {containers} containers: {cost.StartCpuSeconds:0.00} s of CPU to start, {cost.RestCpuSeconds:0.00} s at rest, {cost.BytesEach / 1_000:0} kB each"
            )
        );
        return cost;
    }

    // This project keeps running. So the images stay unpacked, and what an engine does only once is done.
    private static Task WarmAsync(IComposeEngine engine, CancellationToken cancellationToken) =>
        ComposeRuns.FinishAsync(
            engine.Up(ComposeProjects.Write(engine.Directory, "warm"), waits: true),
            cancellationToken
        );
}
