using System.Diagnostics;
using System.Globalization;
using Crux.System.Tests.Lab;
using static System.FormattableString;
using static Crux.Bench.Placement.PlacementContest;

namespace Crux.Bench.Placement;

/// <summary>Crux and Nomad do the same work, one after the other. The kernel's list of processes says when it is done.</summary>
internal sealed class NomadContest(NetLab lab, IScheduler scheduler, CancellationToken cancellationToken)
{
    private const int Nodes = 3,
        Processes = 60,
        PowerOns = 5,
        Listings = 21;

    /// <summary>The pause before memory is read, and the time over which traffic is counted.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(20);

    private static readonly string? Nomad = NomadScheduler.Find();

    public static Bench Bench { get; } =
        new(
            "nomad",
            "Three nodes of Crux, then three of Nomad, in network namespaces, with default timeouts. "
                + "They power on five times from empty disks, which for Crux includes the seal: Crux's median against Nomad's best. "
                + "Then they run and stop one process per node, rest for 20 s, start 60 processes, rest twice as long, "
                + "list the processes 21 times with the CLI, and lose a node that does not lead. "
                + "Memory is the PSS of everything on the nodes but those processes. Traffic is what a node's link sends, with headers.",
            RunAsync
        )
        {
            NotKept = Nomad is null
                ? "Not kept, because Nomad is missing: put it on PATH, or name it in CRUX_NOMAD."
                : null,
        };

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        var cruxStarts = await RepeatAsync(() => WithCruxAsync(contest => contest.PowerOnAsync(), cancellationToken));
        var crux = await WithCruxAsync(contest => contest.MeasureAsync(), cancellationToken);
        if (Nomad is null)
            return
            [
                Row.OfCount("Crux alone", Invariant($"power-on {ProgramsContest.Median(cruxStarts):0.00} s; {crux}")),
            ];
        var nomadStarts = await RepeatAsync(() => WithNomadAsync(contest => contest.PowerOnAsync(), cancellationToken));
        var nomad = await WithNomadAsync(contest => contest.MeasureAsync(), cancellationToken);
        return
        [
            Ratio(
                "power-on of three nodes, until they take work",
                ProgramsContest.Median(cruxStarts),
                nomadStarts.Min(),
                "s",
                0.6
            ),
            Row.OfCount("all power-ons", $"Crux {List(cruxStarts)} s; Nomad {List(nomadStarts)} s"),
            Ratio($"apply to {Processes} processes running", crux.StartSeconds, nomad.StartSeconds, "s", 0.3),
            Ratio("a dead node's processes running elsewhere", crux.FailoverSeconds, nomad.FailoverSeconds, "s", 0.5),
            Ratio($"listing {Processes} instances with the CLI", crux.ListingMs, nomad.ListingMs, "ms", 1.0),
            Ratio("memory of an idle node, with Crux's launcher", crux.IdleMb, nomad.IdleMb, "MB", 0.8),
            Ratio("memory added for each process", crux.AddedMb, nomad.AddedMb, "MB", 0.05),
            Row.OfCount(
                $"traffic of a node at rest, with {Processes} processes",
                ProgramsContest.Ratio((crux.BytesPerSecond, nomad.BytesPerSecond), "Nomad's", "B/s")
            ),
        ];

        static string List(List<double> seconds) => string.Join(", ", seconds.Select(it => Invariant($"{it:0.00}")));
    }

    private static async Task<List<double>> RepeatAsync(Func<Task<double>> powerOn)
    {
        List<double> seconds = [];
        while (seconds.Count < PowerOns)
            seconds.Add(await powerOn());
        return seconds;
    }

    private static async Task<T> WithCruxAsync<T>(
        Func<NomadContest, Task<T>> measure,
        CancellationToken cancellationToken
    )
    {
        await using var flock = await LabFlock.CreateAsync(Nodes, cancellationToken);
        return await new NomadContest(flock.Lab, new CruxScheduler(flock), cancellationToken).RunAndCleanAsync(measure);
    }

    private static async Task<T> WithNomadAsync<T>(
        Func<NomadContest, Task<T>> measure,
        CancellationToken cancellationToken
    )
    {
        await using var lab = await NetLab.CreateAsync(Nodes, cancellationToken);
        return await new NomadContest(lab, new NomadScheduler(lab, Nomad!), cancellationToken).RunAndCleanAsync(
            measure
        );
    }

    private static long PssKb(int pid)
    {
        var line = File.ReadLines($"/proc/{pid}/smaps_rollup")
            .First(line => line.StartsWith("Pss:", StringComparison.Ordinal));
        return long.Parse(line[4..^2], CultureInfo.InvariantCulture);
    }

    private static long SentBytes(LabHost host)
    {
        const int SentBytesColumn = 8;
        var line = File.ReadLines($"/proc/{host.SpacePid}/net/dev")
            .Single(line => line.TrimStart().StartsWith("eth0:", StringComparison.Ordinal));
        return long.Parse(
            line.Split(':')[1].Split(' ', StringSplitOptions.RemoveEmptyEntries)[SentBytesColumn],
            CultureInfo.InvariantCulture
        );
    }

    private async Task<T> RunAndCleanAsync<T>(Func<NomadContest, Task<T>> measure)
    {
        try
        {
            return await measure(this);
        }
        finally
        {
            Kill(lab.Hosts);
            await scheduler.CleanAsync();
        }
    }

    private async Task<double> PowerOnAsync()
    {
        var watch = Stopwatch.StartNew();
        await scheduler.StartAsync(cancellationToken);
        return watch.Elapsed.TotalSeconds;
    }

    private async Task<Figures> MeasureAsync()
    {
        await scheduler.StartAsync(cancellationToken);
        await ScaleAsync(Nodes);
        await ScaleAsync(0);
        var idle = await MemoryAsync();
        var start = await ScaleAsync(Processes);
        var busy = await MemoryAsync();
        var traffic = await TrafficAsync();
        var listing = await ListAsync();
        return new Figures(start, await FailOverAsync(), listing, (busy - idle) / Processes, idle / Nodes, traffic);
    }

    private async Task<double> ScaleAsync(int count)
    {
        var watch = Stopwatch.StartNew();
        await Task.WhenAll(scheduler.ScaleAsync(count, cancellationToken), WhenRunningAsync(lab.Hosts, count));
        return watch.Elapsed.TotalSeconds;
    }

    private async Task<double> MemoryAsync()
    {
        await Task.Delay(Rest, cancellationToken);
        return ProcessesOn(lab.Hosts).Where(it => !it.IsSleep).Sum(it => PssKb(it.Pid)) * 1024 / 1e6;
    }

    private async Task<double> TrafficAsync()
    {
        var before = lab.Hosts.Sum(SentBytes);
        await Task.Delay(Rest, cancellationToken);
        return (lab.Hosts.Sum(SentBytes) - before) / Rest.TotalSeconds / Nodes;
    }

    // Timed by a shell on the host, so that entering the host does not count.
    private async Task<double> ListAsync()
    {
        var script =
            $"for run in $(seq {Listings}); do began=$(date +%s%N); {scheduler.ListCommand} >listed; "
            + $"echo $(($(date +%s%N) - began)); test $(grep -c idle listed) -ge {Processes}; done";
        var lines = (await ProgramsContest.ShellAsync(lab, 0, script, cancellationToken)).Split(
            '\n',
            StringSplitOptions.RemoveEmptyEntries
        );
        return ProgramsContest.Median(lines.Select(line => double.Parse(line, CultureInfo.InvariantCulture) / 1e6));
    }

    private async Task<double> FailOverAsync()
    {
        var victim = await scheduler.FindFollowerAsync(cancellationToken);
        if (!ProcessesOn([victim]).Exists(it => it.IsSleep))
            throw new InvalidOperationException("The node that is to die runs nothing.");
        var watch = Stopwatch.StartNew();
        await victim.SetLinkAsync(false, cancellationToken);
        Kill([victim]);
        await WhenRunningAsync([.. lab.Hosts.Except([victim])], Processes);
        return watch.Elapsed.TotalSeconds;
    }

    private Task<TimeSpan> WhenRunningAsync(IReadOnlyList<LabHost> hosts, int count) =>
        Eventually.HoldsAsync(
            Limit,
            () =>
                ProcessesOn(hosts).Count(it => it.IsSleep) is var running && running == count
                    ? null
                    : $"{running} of {count} processes run.",
            cancellationToken
        );

    private sealed record Figures(
        double StartSeconds,
        double FailoverSeconds,
        double ListingMs,
        double AddedMb,
        double IdleMb,
        double BytesPerSecond
    );
}
