using System.Diagnostics;
using System.Text.Json;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Placement;

/// <summary>Rollouts beside Nomad's, and what callers see of them.</summary>
internal sealed class UpdateContest(LabFlock flock, CruxScheduler crux, CancellationToken cancellationToken)
{
    public const int Instances = 12;

    private const int Nodes = 3,
        Callers = 32,
        PauseMs = 20,
        CallsAtRest = 20_000,
        ManyRollouts = 100,
        FewRollouts = 20;

    private static readonly string? Nomad = NomadScheduler.Find();

    public static Bench Bench { get; } =
        new(
            "update",
            "Three nodes of Crux, then three of Nomad, in network namespaces. Each replaces 12 processes, three at a time and healthy for 2 s, then gets a build that exits at once. "
                + "Crux also replaces the two instances of a gRPC service 100 times, one by one with a trial of 100 ms, while 32 callers with a pause of 20 ms make calls that are not safe to repeat.",
            RunAsync
        )
        {
            NotKept = Nomad is null
                ? "Not kept, because Nomad is missing: put it on PATH, or name it in CRUX_NOMAD."
                : null,
        };

    public static Bench Latency { get; } =
        new(
            "rollouts",
            $"Three nodes in network namespaces replace the two instances of a .NET gRPC service {FewRollouts} times, one by one with a trial of 100 ms "
                + $"and no pause. {Callers} callers with a pause of {PauseMs} ms make calls that are not safe to repeat. All share the cores.",
            token => WithCruxAsync(contest => contest.CallAsync(FewRollouts), token)
        );

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        var nomad = Nomad is null ? (double.NaN, double.NaN) : await MeasureNomadAsync(Nomad, cancellationToken);
        return await WithCruxAsync(
            async contest =>
                [.. Nomad is null ? [] : await contest.CompareAsync(nomad), (await contest.CallAsync(ManyRollouts))[0]],
            cancellationToken
        );
    }

    private static async Task<IReadOnlyList<Row>> WithCruxAsync(
        Func<UpdateContest, Task<Row[]>> measure,
        CancellationToken cancellationToken
    )
    {
        await using var flock = await LabFlock.CreateAsync(Nodes, cancellationToken);
        var crux = new CruxScheduler(flock);
        try
        {
            await crux.StartAsync(cancellationToken);
            return await measure(new UpdateContest(flock, crux, cancellationToken));
        }
        finally
        {
            PlacementContest.Kill(flock.Lab.Hosts);
            await crux.CleanAsync();
        }
    }

    private static async Task<(double, double)> MeasureNomadAsync(string program, CancellationToken cancellationToken)
    {
        await using var lab = await NetLab.CreateAsync(Nodes, cancellationToken);
        try
        {
            return await new NomadUpdates(lab, new NomadScheduler(lab, program)).MeasureAsync(cancellationToken);
        }
        finally
        {
            PlacementContest.Kill(lab.Hosts);
        }
    }

    private static double PercentileMs(long[] before, long[] after, double share)
    {
        var counts = after.Zip(before, (a, b) => a - b).ToList();
        var left = counts.Sum() * share;
        return Math.Pow(1.1, counts.FindIndex(count => (left -= count) <= 0) + 0.5) / 1_000;
    }

    private async Task<Row[]> CompareAsync((double Roll, double Revert) nomad)
    {
        await CruxAsync(
            "run",
            Write("idle.sh", "#!/bin/sh\nexec /bin/sleep 86400\n"),
            "--as",
            "idle_1",
            "-n",
            $"{Instances}"
        );
        var (roll, revert) = (
            await UpdateAsync("idle_2", "exec /bin/sleep 86401", "done"),
            await UpdateAsync("idle_3", "exit 1", "reverted")
        );
        await CruxAsync("delete", "idle", "--wait");
        var cutOff =
            nomad.Revert >= NomadUpdates.RevertLimit.TotalSeconds
                ? " (an upper bound: Nomad had not reverted yet)"
                : "";
        return
        [
            PlacementContest.Ratio($"rolling {Instances} instances", roll, nomad.Roll, "s", 0.3),
            PlacementContest.Ratio($"reverting a build that crashes{cutOff}", revert, nomad.Revert, "s", 0.2),
        ];
    }

    private async Task<double> UpdateAsync(string instance, string script, string state)
    {
        await CruxAsync("publish", Write("idle.sh", $"#!/bin/sh\n{script}\n"), "--as", instance);
        var watch = Stopwatch.StartNew();
        var output = await crux.CruxAsync(
            ["update", "idle", "--wait"],
            cancellationToken,
            expected: state == "done" ? 0 : 1
        );
        return output.Contains(state, StringComparison.Ordinal)
            ? watch.Elapsed.TotalSeconds
            : throw new InvalidOperationException(output);
    }

    private async Task<Row[]> CallAsync(int rollouts)
    {
        string[] versions = ["galumph2_1", "galumph2_2"];
        foreach (var version in versions)
            await CruxAsync("publish", Path.GetDirectoryName(Programs.Load)!, "--as", version);
        await CruxAsync(
            "apply",
            Write(
                "shop.khan",
                "run galumph2 x2 {\nargs \"serve\" \"--name\" \"${node.name}\"\nupdate 1 for 100ms\nwatch 0s\n}"
            ),
            "--wait"
        );
        var caller = new LoadCaller(flock.Nodes[^1], "galumph2", "register", Callers, PauseMs);
        await caller.CallsAsync(CallsAtRest / 2, cancellationToken);
        var warm = Latencies();
        await caller.CallsAsync(CallsAtRest, cancellationToken);
        var (rested, watch) = (Latencies(), Stopwatch.StartNew());
        for (var rollout = 0; rollout < rollouts; rollout++)
            await CruxAsync("update", "galumph2", "--to", versions[rollout % 2], "--wait");
        var report = await caller.StopAsync(cancellationToken);
        var (rest, busy) = Compare(0.99);
        var others = ((double[])[0.5, 0.9, 0.999])
            .Select(Compare)
            .Select(it => Invariant($"{it.Busy:0.0} against {it.AtRest:0.0} ms"));
        return
        [
            Row.OfFailures(
                $"{rollouts} rollouts under {Callers} callers",
                report.Failed + report.Indeterminate,
                report.Calls,
                string.Join("; ", report.Problems.Prepend(Invariant($"{watch.Elapsed.TotalSeconds:0} s")))
            ),
            new(
                "p99 of calls during them",
                Invariant($"{busy / rest:0.00}x that at rest: {busy:0.0} ms against {rest:0.0} ms"),
                "<= 1.5x",
                busy <= 1.5 * rest
            ),
            Row.OfCount("the same for p50, p90 and p99.9", string.Join("; ", others)),
        ];

        (double AtRest, double Busy) Compare(double share) =>
            (PercentileMs(warm, rested, share), PercentileMs(rested, Latencies(), share));

        long[] Latencies() =>
            JsonElement.Parse(caller.Process.LastLine).GetProperty("latencies").Deserialize<long[]>()!;
    }

    private Task<string> CruxAsync(params string[] arguments) => crux.CruxAsync(arguments, cancellationToken);

    private string Write(string name, string text)
    {
        File.WriteAllText(flock.Lab.Directory.In(name), text);
        return flock.Lab.Directory.In(name);
    }
}
