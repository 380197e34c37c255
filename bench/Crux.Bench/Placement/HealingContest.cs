using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Placement;

/// <summary>How soon a program leaves a node on which it crashes, in Crux and in Nomad, and the simulation's random days.</summary>
internal static partial class HealingContest
{
    private const int Nodes = 3,
        Days = 10;

    /// <summary>A setting that each network namespace has for itself, and that any user can read.</summary>
    private const string Flag = "/proc/sys/net/ipv4/ip_default_ttl";

    private const string Script = $"grep -q 64 {Flag} || exit 3; exec /bin/sleep 86400";

    private const string Job = $$"""
        job "frail" {
          group "frail" {
            task "frail" {
              driver = "raw_exec"
              config {
                command = "/bin/sh"
                args = ["-c", "{{Script}}"]
              }
            }
          }
        }
        """;

    /// <summary>By then Nomad has finished the first deployment.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(15);

    private static readonly string? Nomad = NomadScheduler.Find();

    public static Bench Bench { get; } =
        new(
            "healing",
            "Three nodes of Crux, then three of Nomad, with default settings, run one process. It is killed, and from then on it exits with 3 "
                + "at every start on its node. The clock stops when the kernel lists it on another node. "
                + $"Then the simulation of the scheduler and eight deans runs {Days} seeds of 200 faults each, with no operator.",
            RunAsync
        )
        {
            NotKept = Nomad is null
                ? "Not kept, because Nomad is missing: put it on PATH, or name it in CRUX_NOMAD."
                : null,
        };

    [GeneratedRegex(@"Total: (\d+), Errors: 0, Failed: (\d+)")]
    private static partial Regex Summary { get; }

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        var crux = await MeasureCruxAsync(cancellationToken);
        var nomad = Nomad is null ? double.NaN : await MeasureNomadAsync(Nomad, cancellationToken);
        var move = PlacementContest.Ratio("a program that crashes on one node runs on another", crux, nomad, "s", 0.3);
        return [move, await PlayDaysAsync(cancellationToken)];
    }

    private static async Task<double> MeasureCruxAsync(CancellationToken cancellationToken)
    {
        await using var flock = await LabFlock.CreateAsync(Nodes, cancellationToken);
        var crux = new CruxScheduler(flock);
        try
        {
            await crux.StartAsync(cancellationToken);
            var list = flock.Lab.Directory.In("frail.khan");
            await File.WriteAllTextAsync(
                list,
                $"run frail1 {{ exec \"/bin/sh\" \"-c\" \"{Script}\" }}\n",
                cancellationToken
            );
            await crux.CruxAsync(["apply", list], cancellationToken);
            return await BreakAsync(flock.Lab.Hosts, cancellationToken);
        }
        finally
        {
            await crux.CleanAsync();
        }
    }

    private static async Task<double> MeasureNomadAsync(string program, CancellationToken cancellationToken)
    {
        await using var lab = await NetLab.CreateAsync(Nodes, cancellationToken);
        var nomad = new NomadScheduler(lab, program);
        try
        {
            await nomad.StartAsync(cancellationToken);
            var job = lab.Directory.In("frail.nomad");
            await File.WriteAllTextAsync(job, Job, cancellationToken);
            if (await nomad.NomadAsync(["job", "run", "-detach", job], cancellationToken) is { ExitCode: not 0 } failed)
                throw new InvalidOperationException(failed.Story);
            return await BreakAsync(lab.Hosts, cancellationToken);
        }
        finally
        {
            PlacementContest.Kill(lab.Hosts);
        }
    }

    // Returns the seconds until the program runs elsewhere.
    private static async Task<double> BreakAsync(IReadOnlyList<LabHost> hosts, CancellationToken cancellationToken)
    {
        await WhenRunningAsync(hosts, cancellationToken);
        await Task.Delay(Rest, cancellationToken);
        var home = hosts.Single(host => new SleepCensus([host]).Count().Count > 0);
        var setting = home.Start("flag", "sh", ["-c", $"echo 63 > {Flag}"]);
        if (await setting.WaitForExitAsync(PlacementContest.Limit, cancellationToken) != 0)
            throw new InvalidOperationException(setting.Story);
        using var process = Process.GetProcessById(PlacementContest.ProcessesOn([home]).Single(it => it.IsSleep).Pid);
        process.Kill();
        var watch = Stopwatch.StartNew();
        await WhenRunningAsync([.. hosts.Except([home])], cancellationToken);
        return watch.Elapsed.TotalSeconds;
    }

    private static async Task WhenRunningAsync(IReadOnlyList<LabHost> hosts, CancellationToken cancellationToken) =>
        await Eventually.HoldsAsync(
            PlacementContest.Limit,
            () => new SleepCensus(hosts).Count().Count > 0 ? null : "The program does not run.",
            cancellationToken
        );

    private static async Task<Row> PlayDaysAsync(CancellationToken cancellationToken)
    {
        var program = Programs.Built("tests/Crux.Placement.Tests", "Crux.Placement.Tests");
        using var tests = Process.Start(
            new ProcessStartInfo(program, ["-noColor", "-class", "*RandomDayTests"])
            {
                RedirectStandardOutput = true,
                Environment = { ["CRUX_DAY_SEEDS"] = $"0,{Days}" },
            }
        )!;
        var output = await tests.StandardOutput.ReadToEndAsync(cancellationToken);
        if (Summary.Match(output) is not { Success: true, Groups: var counts })
            throw new InvalidOperationException(output);
        var failed = int.Parse(counts[2].Value, CultureInfo.InvariantCulture);
        var what = "random days that end with a service short, or on which a healthy instance was stopped";
        return new Row(what, $"{failed} of {counts[1].Value}", "0", failed == 0);
    }
}
