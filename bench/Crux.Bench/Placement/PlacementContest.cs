using System.Diagnostics;
using System.Globalization;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Placement;

/// <summary>Crux and Nomad do the same work, one after the other. The kernel's list of processes says when it is done.</summary>
internal static class PlacementContest
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private const int Nodes = 3, Processes = 30;
    private const string Sleep = "/bin/sleep\0";

    /// <summary>The pause before memory is read.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(15);

    private static readonly string? Nomad = NomadScheduler.Find();

    public static Bench Bench { get; } = new(
        "placement",
        "Three nodes of Crux, then three of Nomad, in network namespaces. Each runs and stops one process per node, rests, starts 30 processes, and loses a node that does not lead. "
        + "Memory is the PSS of everything on the nodes but those processes. The planner runs alone, on one thread. "
        + $"The last five rows are those of 'bench/run {ChangeCost.Bench.Name}'. {ChangeCost.Bench.Story}",
        RunAsync)
    {
        NotKept = Nomad is null ? "Not kept, because Nomad is missing: put it on PATH, or name it in CRUX_NOMAD." : ChangeSizes.NotKept,
    };

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        var planning = PlannerSpeed.Measure();
        Figures crux, nomad = new(double.NaN, double.NaN, double.NaN, double.NaN);
        await using (var flock = await LabFlock.CreateAsync(Nodes, cancellationToken))
            crux = await MeasureAsync(new CruxScheduler(flock), flock.Lab.Hosts, cancellationToken);
        if (Nomad is not null)
        {
            await using var lab = await NetLab.CreateAsync(Nodes, cancellationToken);
            nomad = await MeasureAsync(new NomadScheduler(lab, Nomad), lab.Hosts, cancellationToken);
        }
        var changes = await ChangeCost.Bench.RunAsync(cancellationToken);
        return
        [
            Ratio($"apply to {Processes} processes running", crux.StartSeconds, nomad.StartSeconds, "s", 0.3),
            Ratio("a dead node's processes running elsewhere", crux.FailoverSeconds, nomad.FailoverSeconds, "s", 0.3),
            Ratio("memory added for each process", crux.AddedMb, nomad.AddedMb, "MB", 0.05),
            Ratio("memory of an idle node, with Crux's launcher", crux.IdleMb, nomad.IdleMb, "MB", 1.0),
            .. planning,
            .. changes,
        ];
    }

    public static Row Ratio(string what, double crux, double nomad, string unit, double aim) =>
        new(what, Invariant($"{crux / nomad:0.000}x Nomad's: {crux:0.00} {unit} against {nomad:0.00} {unit}"), Invariant($"<= {aim}x"), crux / nomad <= aim);

    private static async Task<Figures> MeasureAsync(IScheduler scheduler, IReadOnlyList<LabHost> hosts, CancellationToken cancellationToken)
    {
        try
        {
            await scheduler.StartAsync(cancellationToken);
            await ScaleAsync(Nodes);
            await ScaleAsync(0);
            var idle = await MemoryAsync();
            var start = await ScaleAsync(Processes);
            var busy = await MemoryAsync();
            var victim = await scheduler.FindFollowerAsync(cancellationToken);
            if (!ProcessesOn([victim]).Exists(it => it.IsSleep))
                throw new InvalidOperationException("The node that is to die runs nothing.");
            var failover = Stopwatch.StartNew();
            await victim.SetLinkAsync(false, cancellationToken);
            Kill([victim]);
            await WhenRunningAsync([.. hosts.Except([victim])], Processes);
            return new Figures(start, failover.Elapsed.TotalSeconds, (busy - idle) / Processes, idle / Nodes);
        }
        finally
        {
            Kill(hosts);
            await scheduler.CleanAsync();
        }

        async Task<double> ScaleAsync(int count)
        {
            var watch = Stopwatch.StartNew();
            await Task.WhenAll(scheduler.ScaleAsync(count, cancellationToken), WhenRunningAsync(hosts, count));
            return watch.Elapsed.TotalSeconds;
        }

        Task WhenRunningAsync(IReadOnlyList<LabHost> on, int count) =>
            Eventually.HoldsAsync(Limit, () => ProcessesOn(on).Count(it => it.IsSleep) is var running && running == count ? null : $"{running} of {count} processes run.", cancellationToken);

        async Task<double> MemoryAsync()
        {
            await Task.Delay(Rest, cancellationToken);
            return ProcessesOn(hosts).Where(it => !it.IsSleep).Sum(it => PssKb(it.Pid)) * 1024 / 1e6;
        }
    }

    /// <summary>The processes in the hosts' network namespaces, less the shells that hold those open.</summary>
    public static List<(int Pid, bool IsSleep)> ProcessesOn(IReadOnlyList<LabHost> hosts)
    {
        var spaces = hosts.Select(host => NetworkOf(host.SpacePid)).ToHashSet();
        var found = new List<(int, bool)>();
        foreach (var path in Directory.EnumerateDirectories("/proc"))
        {
            try
            {
                if (int.TryParse(Path.GetFileName(path), out var pid) && spaces.Contains(NetworkOf(pid)) && hosts.All(host => host.SpacePid != pid))
                    found.Add((pid, File.ReadAllText($"{path}/cmdline").StartsWith(Sleep, StringComparison.Ordinal)));
            }
            catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
            {
                // It has exited, or belongs to another user.
            }
        }
        return found;
    }

    private static string? NetworkOf(int pid) => new FileInfo($"/proc/{pid}/ns/net").LinkTarget;

    private static long PssKb(int pid) =>
        long.Parse(File.ReadLines($"/proc/{pid}/smaps_rollup").First(line => line.StartsWith("Pss:", StringComparison.Ordinal))[4..^2], CultureInfo.InvariantCulture);

    public static void Kill(IReadOnlyList<LabHost> hosts)
    {
        // The daemons first, so that none is left to start a process again.
        foreach (var (pid, _) in ProcessesOn(hosts).OrderBy(it => it.IsSleep))
        {
            try
            {
                using var process = Process.GetProcessById(pid);
                process.Kill();
            }
            catch (ArgumentException)
            {
                // It ended with its parent.
            }
        }
    }

    private sealed record Figures(double StartSeconds, double FailoverSeconds, double AddedMb, double IdleMb);
}
