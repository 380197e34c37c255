using System.Globalization;
using System.Text.RegularExpressions;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Placement;

/// <summary>Private networks, beside Docker's bridge, plain wireguard-go, podman and the machine's network.</summary>
internal sealed class NetworkContest(LabFlock flock, CruxScheduler crux, CancellationToken cancellationToken)
{
    private const int Sleepers = 100;

    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(3);

    private static readonly string? Part = Environment.GetEnvironmentVariable("CRUX_PART");

    public static Bench Bench { get; } =
        new(
            "network",
            "Three nodes and a machine with Docker, in network namespaces. Speeds are of one iperf3 stream, and of short HTTP connections "
                + $"from ab, four at a time; medians of {ProgramsContest.Rounds} rounds in turns. Docker's containers run the same programs on a "
                + "network of their own, without a seccomp filter. A new instance serves when it answers its first check, and a client "
                + "on another node calls its service's name every 2 ms. The rows marked as a model give the daemon's and the launcher's "
                + "own code a synthetic flock, with one instance on a node. In the rollouts a client calls Python's HTTP server, which dies on SIGTERM. "
                + $"The container that starts is a busybox that exits at once, {ContainerStarts.Runs} times. "
                + "Needs root and Debian's crun, podman, netavark, iptables, nftables, wireguard-tools, wireguard-go, busybox-static, "
                + "nginx, iperf3, apache2-utils and python3.",
            RunAsync
        )
        {
            NotKept = Part is null ? RequestsUnderChange.NotKept : "Not kept, because CRUX_PART chose a part.",
        };

    public static double Number(string text, string pattern) =>
        double.Parse(Regex.Match(text, pattern, RegexOptions.Multiline).Groups[1].Value, CultureInfo.InvariantCulture);

    // Says so if the part is to run now.
    private static bool Begins(string part)
    {
        if (Part is not null && Part != part)
            return false;
        Console.Error.WriteLine($"  Measuring the part '{part}'…");
        return true;
    }

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        if (Part is not (null or "starts" or "memory" or "speeds" or "reach" or "rollouts" or "model"))
            throw new InvalidOperationException("CRUX_PART must be starts, memory, speeds, reach, rollouts or model.");
        var rows = Part == "model" ? [] : await MeasureFlockAsync(cancellationToken);
        // Last, so that its garbage is not collected while memory is measured.
        if (Begins("model"))
            rows.AddRange(NetworkModel.Compare());
        return rows;
    }

    private static async Task<List<Row>> MeasureFlockAsync(CancellationToken cancellationToken)
    {
        await using var flock = await LabFlock.CreateAsync(3, cancellationToken);
        List<Row> rows = [];
        if (Begins("starts"))
            rows.Add(await CompareStartsAsync(flock, cancellationToken));
        var crux = new CruxScheduler(flock);
        try
        {
            await crux.StartAsync(cancellationToken);
            if (Begins("memory"))
                rows.AddRange(await new NetworkContest(flock, crux, cancellationToken).MeasureMemoryAsync());
            if (Begins("speeds"))
                rows.AddRange(await new NetworkSpeeds(flock, crux, cancellationToken).CompareAsync());
            if (Begins("reach"))
                rows.AddRange(await new NewInstanceDelay(flock, crux, cancellationToken).MeasureAsync());
            if (Begins("rollouts"))
                rows.Add(await RequestsUnderChange.CountAsync(flock, crux, cancellationToken));
            return rows;
        }
        finally
        {
            PlacementContest.Kill(flock.Lab.Hosts);
            await crux.CleanAsync();
        }
    }

    private static async Task<Row> CompareStartsAsync(LabFlock flock, CancellationToken cancellationToken)
    {
        var image = new TestImage(flock.Lab.Directory.In("image"), """{"Cmd":["/bin/busybox","true"]}""", []);
        var starts = await ContainerStarts.MeasureAsync(flock, image, cancellationToken, isPrivate: true);
        return new(
            "start of a container with a private network",
            ProgramsContest.Ratio(starts, "podman run", "ms"),
            "<= 0.4x",
            starts.Picket <= 0.4 * starts.Podman
        );
    }

    // The machine's other memory does not change meanwhile, and most of a namespace is the kernel's.
    private async Task<Row[]> MeasureMemoryAsync()
    {
        var gateways = -1;
        var each = new List<double>();
        foreach (var network in (string[])["host", "private"])
        {
            // The first instance starts the launcher, and for a private network the gateway.
            var block = $"where name == \"node1\" {{\n exec \"/bin/sleep\" \"86400\"\n network {network}\n}}";
            await crux.ApplyAsync(network, $"run {network}1 x1 {block}", cancellationToken);
            gateways = gateways < 0 ? GatewayMemory().Count : gateways;
            var before = await UsedMegabytesAsync();
            await crux.ApplyAsync(network, $"run {network}1 x{Sleepers + 1} {block}", cancellationToken);
            each.Add((await UsedMegabytesAsync() - before) / Sleepers);
        }
        var (more, gateway) = (each[1] - each[0], GatewayMemory().Sum());
        await crux.CruxAsync(["delete", "host", "--wait"], cancellationToken);
        await crux.CruxAsync(["delete", "private", "--wait"], cancellationToken);
        return
        [
            new(
                "memory for each private instance",
                FormattableString.Invariant($"{more:0.00} MB more: {each[1]:0.00} against {each[0]:0.00}"),
                "<= 0.5 MB more",
                more <= 0.5
            ),
            new("gateways on three nodes with no 'uses' and no private network", $"{gateways}", "0", gateways == 0),
            Row.OfCount(
                $"the gateway's memory (PSS) with {Sleepers} private instances",
                FormattableString.Invariant($"{gateway:0} MB")
            ),
        ];
    }

    private async Task<double> UsedMegabytesAsync()
    {
        await Task.Delay(SettlingTime, cancellationToken);
        var text = await File.ReadAllTextAsync("/proc/meminfo", cancellationToken);
        return ((string[])["AnonPages", "Slab", "KernelStack", "PageTables", "Percpu"]).Sum(name =>
                Number(text, $@"^{name}: +(\d+)")
            ) / 1e3;
    }

    private List<double> GatewayMemory() =>
        [
            .. PlacementContest
                .ProcessesOn(flock.Lab.Hosts)
                .Select(process => $"/proc/{process.Pid}")
                .Where(path =>
                    File.Exists($"{path}/cmdline")
                    && File.ReadAllText($"{path}/cmdline").Contains("\0gateway\0", StringComparison.Ordinal)
                )
                .Select(path => Number(File.ReadAllText($"{path}/smaps_rollup"), @"^Pss: +(\d+)") / 1e3),
        ];
}
