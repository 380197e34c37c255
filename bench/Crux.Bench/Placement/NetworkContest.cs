using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Placement;

/// <summary>Private networks and the gateway, beside podman's bridge, two nginx proxies and the machine's network.</summary>
internal sealed class NetworkContest(LabFlock flock, CruxScheduler crux, CancellationToken cancellationToken)
{
    private const int Seconds = 3,
        Connections = 2_000,
        Sleepers = 100;

    private const string List = """
        run sink1 where name == "node2" {
          exec "/usr/bin/iperf3" "--server" "--port" "5201"
          network private
          port data = 5201 publish 5301
        }
        run page1 where name == "node2" {
          exec "/usr/sbin/nginx" "-e" "stderr" "-p" "${dir}" "-c" "page.conf"
          file "page.conf" from "page.conf"
          network private
          port http = 5202 publish 5302
        }
        run source1 where name == "node1" {
          exec "/bin/sleep" "86400"
          network private
          uses sink1 as sink
          uses page1 as page
        }
        """;

    private const string Page = """
        daemon off; pid page.pid; events {}
        http {
          access_log off; keepalive_timeout 0;
          client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
          server { listen 5202; return 200 ok; }
        }
        """;

    public static Bench Bench { get; } =
        new(
            "network",
            $"A busybox container that exits at once, {ContainerStarts.Runs} times, with a private network and with podman's bridge. "
                + "Then three nodes in network namespaces: one iperf3 stream, and short HTTP connections from ab, four at a time, "
                + $"{ProgramsContest.Rounds} times each in turns with the peer; medians. The two nginx proxies have TLS 1.3, P-256 keys and "
                + "buffers of 128 KiB, and both their ends are on the machine's network. Then a client calls Python's HTTP server, which dies on "
                + "SIGTERM, through restarts and rollouts. Needs root and Debian's crun, podman, netavark, iptables, busybox-static, nginx, "
                + "libnginx-mod-stream, iperf3, apache2-utils and pasta (passt).",
            RunAsync
        );

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        await using var flock = await LabFlock.CreateAsync(3, cancellationToken);
        var image = new TestImage(flock.Lab.Directory.In("image"), """{"Cmd":["/bin/busybox","true"]}""", []);
        var starts = await ContainerStarts.MeasureAsync(flock, image, cancellationToken, isPrivate: true);
        var crux = new CruxScheduler(flock);
        try
        {
            await crux.StartAsync(cancellationToken);
            var contest = new NetworkContest(flock, crux, cancellationToken);
            var memory = await contest.MeasureMemoryAsync();
            var speeds = await contest.CompareSpeedsAsync();
            return
            [
                await RequestsUnderChange.CountAsync(flock, crux, cancellationToken),
                new(
                    "start of a container with a private network",
                    ProgramsContest.Ratio(starts, "podman run", "ms"),
                    "<= 0.4x",
                    starts.Picket <= 0.4 * starts.Podman
                ),
                .. speeds,
                .. memory,
            ];
        }
        finally
        {
            PlacementContest.Kill(flock.Lab.Hosts);
            await crux.CleanAsync();
        }
    }

    private static Row AtLeast(string what, (double Ours, double Theirs) pair, string peer, string unit, double aim) =>
        new(
            what,
            ProgramsContest.Ratio(pair, peer, unit),
            FormattableString.Invariant($">= {aim:0.0}x"),
            pair.Ours >= aim * pair.Theirs
        );

    private static double Number(string text, string pattern) =>
        double.Parse(Regex.Match(text, pattern, RegexOptions.Multiline).Groups[1].Value, CultureInfo.InvariantCulture);

    private static double MegabytesPerSecond(string json) =>
        JsonElement.Parse(json).GetProperty("end").TryGetProperty("sum_received", out var sum)
            ? sum.GetProperty("bits_per_second").GetDouble() / 8e6
            : throw new InvalidOperationException(json);

    private static string Stream(string host, int port) =>
        $"sleep 0.2; iperf3 --client {host} --port {port} --time {Seconds} --json";

    private static string Calls(string host, int port) => $"ab -q -n {Connections} -c 4 http://{host}:{port}/";

    private static double CallsPerSecond(string output) =>
        Number(output, @"^Failed requests: +(\d+)") == 0
            ? Number(output, @"^Requests per second: +([\d.]+)")
            : throw new InvalidOperationException(output);

    private Task<string> OnAsync(int host, string script) =>
        ProgramsContest.ShellAsync(flock.Lab, host, script, cancellationToken);

    private Task<string> InsideAsync(string script) =>
        crux.CruxAsync(["exec", "source1", "--", "sh", "-c", script], cancellationToken);

    private async Task ApplyAsync(string name, string text)
    {
        await File.WriteAllTextAsync(flock.Lab.Directory.In($"{name}.khan"), text, cancellationToken);
        await crux.CruxAsync(["apply", flock.Lab.Directory.In($"{name}.khan"), "--wait"], cancellationToken);
    }

    private async Task<Row[]> CompareSpeedsAsync()
    {
        var far = $"{flock.Nodes[1].Host.Address}";
        await File.WriteAllTextAsync(flock.Lab.Directory.In("page.conf"), Page, cancellationToken);
        await ApplyAsync("speed", List);
        await OnAsync(
            1,
            "iperf3 --server --port 5201 --daemon; nginx -e stderr -p $PWD -c page.conf >/dev/null 2>&1 &"
        );
        await ProgramsContest.StartProxiesAsync(flock, cancellationToken);
        var bytes = await InTurnsAsync(
            MegabytesPerSecond,
            () => InsideAsync(Stream("sink", 5201)),
            () => OnAsync(0, Stream("127.0.0.1", 9101))
        );
        var calls = await InTurnsAsync(
            CallsPerSecond,
            () => InsideAsync(Calls("page", 5202)),
            () => OnAsync(0, Calls("127.0.0.1", 9102))
        );
        var published = await InTurnsAsync(
            MegabytesPerSecond,
            () => OnAsync(0, Stream(far, 5301)),
            () => OnAsync(0, Stream(far, 5201))
        );
        var publishedCalls = await InTurnsAsync(
            CallsPerSecond,
            () => OnAsync(0, Calls(far, 5302)),
            () => OnAsync(0, Calls(far, 5202))
        );
        // pasta takes its settings from the default route. It exits if SIGPIPE is ignored, as it is in a child of .NET.
        const string Pasta =
            "env --default-signal=PIPE pasta -q --config-net -t 5401:5201 -u none -T none -U none --runas 0 "
            + "-- iperf3 --server --port 5201";
        await OnAsync(1, $"ip route add default via {flock.Nodes[0].Host.Address}; {Pasta} >/dev/null 2>&1 & sleep 1");
        var pasta = await InTurnsAsync(
            MegabytesPerSecond,
            () => OnAsync(0, Stream(far, 5301)),
            () => OnAsync(0, Stream(far, 5401))
        );
        await crux.CruxAsync(["delete", "speed", "--wait"], cancellationToken);
        return
        [
            AtLeast("throughput between two private instances", bytes, "two nginx proxies", "MB/s", 1.2),
            AtLeast("new connections between them", calls, "two nginx proxies", "a second", 1),
            AtLeast("throughput of a published port", published, "the machine's network", "MB/s", 0.9),
            Row.OfCount(
                "new connections to it",
                ProgramsContest.Ratio(publishedCalls, "the machine's network", "a second")
            ),
            Row.OfCount(
                "its throughput against the other way to connect a namespace",
                ProgramsContest.Ratio(pasta, "pasta", "MB/s")
            ),
        ];
    }

    private static async Task<(double Ours, double Theirs)> InTurnsAsync(
        Func<string, double> read,
        Func<Task<string>> ours,
        Func<Task<string>> theirs
    ) => await ProgramsContest.InTurnsAsync(0, 1, async side => read(await (side == 0 ? ours() : theirs())));

    // The machine's other memory does not change meanwhile, and most of a namespace is the kernel's.
    private async Task<Row[]> MeasureMemoryAsync()
    {
        var gateways = -1;
        var each = new List<double>();
        foreach (var network in (string[])["host", "private"])
        {
            // The first instance starts the launcher, and for a private network the gateway.
            var block = $"where name == \"node1\" {{\n exec \"/bin/sleep\" \"86400\"\n network {network}\n}}";
            await ApplyAsync(network, $"run {network}1 x1 {block}");
            gateways = gateways < 0 ? GatewayMemory().Count : gateways;
            var before = await UsedMegabytesAsync();
            await ApplyAsync(network, $"run {network}1 x{Sleepers + 1} {block}");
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
        await Task.Delay(TimeSpan.FromSeconds(Seconds), cancellationToken);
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
