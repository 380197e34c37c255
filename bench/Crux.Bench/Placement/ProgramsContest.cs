using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Placement;

/// <summary>Containers beside podman, <c>uses</c> beside nginx, and DNS beside dnsmasq.</summary>
internal sealed class ProgramsContest(LabFlock flock, CruxScheduler crux, CancellationToken cancellationToken)
{
    public const int Rounds = 5;

    private const int Seconds = 4,
        Connections = 500;

    private const string List = """
        run sink1 where name == "node2" {
          exec "/usr/bin/iperf3" "--server" "--port" "5201"
          port data = 5201
        }
        run page1 where name == "node2" {
          exec "/bin/busybox" "httpd" "-f" "-p" "5202"
          port http = 5202
        }
        run source1 where name == "node1" {
          exec "/bin/sleep" "86400"
          uses sink1 as 127.0.0.1:9001
          uses page1 as 127.0.0.1:9002
        }
        once box1 {
          image "./image"
          network host
        }
        """;

    public static Bench Bench { get; } =
        new(
            "programs",
            $"A busybox container that exits at once, {ContainerStarts.Runs} times. Then two nodes in network namespaces: one iperf3 stream, short connections one after the other, and dnsperf, {Rounds} times each in turns with the peer; medians. "
                + "nginx has TLS 1.3, P-256 keys and buffers of 128 KiB. Needs root and Debian's crun, podman, busybox-static, nginx, libnginx-mod-stream, iperf3, dnsmasq-base and dnsperf.",
            RunAsync
        );

    public static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToList();
        return sorted[sorted.Count / 2];
    }

    /// <summary>Runs a script in the lab's folder on one host, and returns its output.</summary>
    public static async Task<string> ShellAsync(
        NetLab lab,
        int host,
        string script,
        CancellationToken cancellationToken
    )
    {
        var shell = lab.Hosts[host]
            .Start("shell", "env", ["-C", lab.Directory.FullName, "sh", "-ec", $"PATH=$PATH:/usr/sbin; {script}"]);
        return await shell.WaitForExitAsync(PlacementContest.Limit, cancellationToken) == 0
            ? shell.Out
            : throw new InvalidOperationException(shell.Story);
    }

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        await using var flock = await LabFlock.CreateAsync(2, cancellationToken);
        var (picket, podman) = await ContainerStarts.MeasureAsync(
            flock,
            new TestImage(flock.Lab.Directory.In("image"), """{"Cmd":["/bin/busybox","true"]}""", []),
            cancellationToken
        );
        var crux = new CruxScheduler(flock) { Flags = ["--dns", "127.0.0.1:8600"] };
        try
        {
            await crux.StartAsync(cancellationToken);
            await File.WriteAllTextAsync(flock.Lab.Directory.In("bench.khan"), List, cancellationToken);
            await crux.CruxAsync(["apply", flock.Lab.Directory.In("bench.khan"), "--wait"], cancellationToken);
            var contest = new ProgramsContest(flock, crux, cancellationToken);
            return
            [
                new(
                    "a cached container, from picket's request to its exit",
                    Ratio((picket, podman), "podman run", "ms"),
                    "<= 0.5x",
                    picket <= 0.5 * podman
                ),
                await contest.CompareJobsAsync(podman),
                .. await contest.CompareProxiesAsync(),
                await contest.CompareDnsAsync(),
            ];
        }
        finally
        {
            PlacementContest.Kill(flock.Lab.Hosts);
            await crux.CleanAsync();
        }
    }

    public static string Ratio((double Ours, double Theirs) pair, string peer, string unit) =>
        FormattableString.Invariant(
            $"{pair.Ours / pair.Theirs:0.00}x {peer}: {pair.Ours:N0} against {pair.Theirs:N0} {unit}"
        );

    public static async Task<(double Ours, double Theirs)> InTurnsAsync(
        int ourPort,
        int theirPort,
        Func<int, Task<double>> measure
    )
    {
        var results = new List<(double Ours, double Theirs)>();
        while (results.Count < Rounds)
            results.Add((await measure(ourPort), await measure(theirPort)));
        return (Median(results.Select(it => it.Ours)), Median(results.Select(it => it.Theirs)));
    }

    // Timed by a shell on the host, as podman is.
    private async Task<Row> CompareJobsAsync(double podman)
    {
        var script =
            $"for run in $(seq {ContainerStarts.Runs}); do sleep 0.2; began=$(date +%s%N); "
            + $"{crux.Command} job run box1 --wait >/dev/null; echo $(($(date +%s%N) - began)); done";
        var lines = (await ShellAsync(flock.Lab, 0, script, cancellationToken)).Split(
            '\n',
            StringSplitOptions.RemoveEmptyEntries
        );
        var job = Median(lines.Select(line => double.Parse(line, CultureInfo.InvariantCulture) / 1e6));
        return new(
            "the same as a whole 'crux job run --wait'",
            Ratio((job, podman), "podman run", "ms"),
            "<= 1.0x",
            job <= podman
        );
    }

    /// <summary>Ports 9101 and 9102 on the first node's loopback then lead over TLS to 5201 and 5202 on the second's.</summary>
    private async Task StartProxiesAsync()
    {
        var far = flock.Nodes[1].Host.Address;
        await ShellAsync(
            flock.Lab,
            0,
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bench -keyout key.pem -out cert.pem",
            cancellationToken
        );
        await StartNginxAsync(
            0,
            "proxy_ssl on; proxy_ssl_protocols TLSv1.3; proxy_ssl_certificate cert.pem; proxy_ssl_certificate_key key.pem; proxy_ssl_trusted_certificate cert.pem; proxy_ssl_verify on; proxy_ssl_name bench;",
            number => $"listen 127.0.0.1:910{number}; proxy_pass {far}:920{number};"
        );
        await StartNginxAsync(
            1,
            "ssl_protocols TLSv1.3; ssl_certificate cert.pem; ssl_certificate_key key.pem; ssl_client_certificate cert.pem; ssl_verify_client on;",
            number => $"listen 920{number} ssl; proxy_pass 127.0.0.1:520{number};"
        );

        async Task StartNginxAsync(int host, string tls, Func<int, string> server)
        {
            var text =
                $"load_module /usr/lib/nginx/modules/ngx_stream_module.so; pid nginx{host}.pid; worker_processes auto; events {{}} "
                + $"stream {{ proxy_buffer_size 128k; {tls} server {{ {server(1)} }} server {{ {server(2)} }} }}";
            await File.WriteAllTextAsync(flock.Lab.Directory.In($"nginx{host}.conf"), text, cancellationToken);
            await ShellAsync(flock.Lab, host, $"nginx -e stderr -p $PWD -c nginx{host}.conf", cancellationToken);
        }
    }

    private async Task<Row[]> CompareProxiesAsync()
    {
        await StartProxiesAsync();
        var bytes = await InTurnsAsync(9001, 9101, async port =>
            JsonElement
                .Parse(await ExecAsync($"iperf3 --client 127.0.0.1 --port {port} --time {Seconds} --json"))
                .GetProperty("end")
                .GetProperty("sum_received")
                .GetProperty("bits_per_second")
                .GetDouble() / 8e6
        );
        var connections = await InTurnsAsync(9002, 9102, async port =>
            Connections
            * 1e9
            / double.Parse(
                await ExecAsync(
                    $"began=$(date +%s%N); curl -sS --fail-early 'http://127.0.0.1:{port}/[1-{Connections}]' >/dev/null && echo $(($(date +%s%N) - began))"
                ),
                CultureInfo.InvariantCulture
            )
        );
        return
        [
            new(
                "throughput through 'uses'",
                Ratio(bytes, "two nginx stream proxies", "MB/s"),
                ">= 0.8x",
                bytes.Ours >= 0.8 * bytes.Theirs
            ),
            Row.OfCount("new connections through 'uses'", Ratio(connections, "the same", "a second")),
        ];

        Task<string> ExecAsync(string script) =>
            crux.CruxAsync(["exec", "source1", "--", "sh", "-c", script], cancellationToken);
    }

    private async Task<Row> CompareDnsAsync()
    {
        await ShellAsync(
            flock.Lab,
            0,
            $"echo sink1.crux A >queries; dnsmasq --conf-file=/dev/null --pid-file --no-resolv --no-hosts --bind-interfaces --listen-address=127.0.0.1 --port=8601 --host-record=sink1.crux,{flock.Nodes[1].Host.Address}",
            cancellationToken
        );
        var answers = await InTurnsAsync(8600, 8601, async port =>
            double.Parse(
                Regex
                    .Match(
                        await ShellAsync(
                            flock.Lab,
                            0,
                            $"dnsperf -s 127.0.0.1 -p {port} -d queries -l {Seconds}",
                            cancellationToken
                        ),
                        @"NOERROR (\d+)"
                    )
                    .Groups[1]
                    .Value,
                CultureInfo.InvariantCulture
            ) / Seconds
        );
        return new(
            "DNS answers",
            Ratio(answers, "dnsmasq", "a second"),
            ">= 0.5x",
            answers.Ours >= 0.5 * answers.Theirs
        );
    }
}
