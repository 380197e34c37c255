using System.Text.Json;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Placement;

/// <summary>Throughput and new connections: on one node, between nodes, and to a published port.</summary>
internal sealed class NetworkSpeeds(LabFlock flock, CruxScheduler crux, CancellationToken cancellationToken)
{
    private const int Seconds = 2,
        Connections = 4_000,
        SinkPort = 5201,
        PagePort = 5202;

    private const string Sink = "iperf3 --server --port 5201",
        PageServer = "nginx -e stderr -c page.conf -p";

    private const string List = """
        run nearsink1 where name == "node1" {
          exec "/usr/bin/iperf3" "--server" "--port" "5201"
          network private
          port data = 5201
        }
        run nearpage1 where name == "node1" {
          exec "/usr/sbin/nginx" "-e" "stderr" "-p" "${dir}" "-c" "page.conf"
          file "page.conf" from "page.conf"
          network private
          port http = 5202
        }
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
          uses nearsink1 as nearsink
          uses nearpage1 as nearpage
          uses sink1 as sink
          uses page1 as page
          uses sink1 as 127.0.0.1:9001
          uses page1 as 127.0.0.1:9002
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

    // The image is nearly empty, because the containers run the machine's programs, as the instances do.
    private const string Containers = $"""
        mkdir -p root/etc root/tmp root/page
        cp /etc/passwd /etc/group root/etc
        cp page.conf root/page
        for name in bin sbin lib lib64; do ln -s usr/$name root/$name; done
        tar -C root -c . | docker import - machine
        docker network create bench
        run="docker run --detach --network bench --security-opt seccomp=unconfined --volume /usr:/usr:ro"
        $run --name sink machine {Sink}
        $run --name page machine {PageServer} /page
        $run --name source machine sleep 86400
        """;

    // The machines of a lab share the folder with wireguard-go's control sockets.
    private static string DeviceOf(int host) => $"wg{Environment.ProcessId}-{host}";

    public async Task<List<Row>> CompareAsync()
    {
        await File.WriteAllTextAsync(flock.Lab.Directory.In("page.conf"), Page, cancellationToken);
        await crux.ApplyAsync("speed", List, cancellationToken);
        var far = flock.Lab.Hosts[1];
        far.Start("sink", "sh", ["-c", $"exec {Sink}"]);
        far.Start("page", "sh", ["-c", $"exec {PageServer} {flock.Lab.Directory.FullName}"]);
        List<Row> rows =
        [
            .. await CompareOnOneNodeAsync(),
            .. await CompareBetweenNodesAsync(),
            .. await ComparePublishedAsync(),
        ];
        await crux.CruxAsync(["delete", "speed", "--wait"], cancellationToken);
        return rows;
    }

    private static Row RowOf(string what, double ours, double theirs, string peer, string unit, double? aim = null) =>
        new(
            what,
            ProgramsContest.Ratio((ours, theirs), peer, unit),
            aim is null ? "" : FormattableString.Invariant($">= {aim:0.0}x"),
            aim is null || ours >= aim * theirs
        );

    /// <summary>The medians of each path, in MB/s and in connections a second.</summary>
    private static async Task<(double[] Bytes, double[] Calls)> InTurnsAsync(params Path[] paths)
    {
        var bytes = await MediansAsync(async path =>
            MegabytesPerSecond(
                await path.RunAsync(
                    $"sleep 0.2; iperf3 --client {path.Sink.Host} --port {path.Sink.Port} --time {Seconds} --json"
                )
            )
        );
        var calls = await MediansAsync(async path =>
            CallsPerSecond(
                await path.RunAsync($"ab -q -n {Connections} -c 4 http://{path.Page.Host}:{path.Page.Port}/")
            )
        );
        return (bytes, calls);

        async Task<double[]> MediansAsync(Func<Path, Task<double>> measure)
        {
            var results = Array.ConvertAll(paths, _ => new List<double>());
            for (var round = 0; round < ProgramsContest.Rounds; round++)
            {
                foreach (var (index, path) in paths.Index())
                    results[index].Add(await measure(path));
            }
            return [.. results.Select(ProgramsContest.Median)];
        }
    }

    private static double MegabytesPerSecond(string json) =>
        JsonElement.Parse(json).GetProperty("end").TryGetProperty("sum_received", out var sum)
            ? sum.GetProperty("bits_per_second").GetDouble() / 8e6
            : throw new InvalidOperationException(json);

    private static double CallsPerSecond(string output) =>
        NetworkContest.Number(output, @"^Failed requests: +(\d+)") == 0
            ? NetworkContest.Number(output, @"^Requests per second: +([\d.]+)")
            : throw new InvalidOperationException(output);

    private async Task<Row[]> CompareOnOneNodeAsync()
    {
        if (!DockerEngine.IsInstalled)
            throw new InvalidOperationException("Docker is missing. Start this with bench/run, which unpacks it.");
        await using var lab = await NetLab.CreateAsync(1, cancellationToken);
        await using var docker = await DockerEngine.StartAsync(lab.Directory, lab.Hosts[0], cancellationToken);
        await File.WriteAllTextAsync(lab.Directory.In("page.conf"), Page, cancellationToken);
        await docker.RunAsync(lab.Directory.FullName, Containers, cancellationToken);
        var (bytes, calls) = await InTurnsAsync(
            new(InsideAsync, ("nearsink", SinkPort), ("nearpage", PagePort)),
            new(
                script => docker.RunAsync("/", $"docker exec source sh -c '{script}'", cancellationToken),
                ("sink", SinkPort),
                ("page", PagePort)
            )
        );
        const string Peer = "Docker's bridge";
        return
        [
            RowOf("throughput between two instances on one node", bytes[0], bytes[1], Peer, "MB/s", aim: 1),
            RowOf("new connections on one node", calls[0], calls[1], Peer, "a second", aim: 1),
        ];
    }

    private async Task<Row[]> CompareBetweenNodesAsync()
    {
        await OnAsync(0, "umask 077; for host in 0 1; do wg genkey >key$host; done");
        await StartWireGuardAsync(host: 0, other: 1);
        await StartWireGuardAsync(host: 1, other: 0);
        var (bytes, calls) = await InTurnsAsync(
            new(InsideAsync, ("sink", SinkPort), ("page", PagePort)),
            new(script => OnAsync(0, script), (TunnelAddressOf(1), SinkPort), (TunnelAddressOf(1), PagePort)),
            new(InsideAsync, ("127.0.0.1", 9001), ("127.0.0.1", 9002))
        );
        await OnAsync(0, $"ip link delete {DeviceOf(0)}");
        await OnAsync(1, $"ip link delete {DeviceOf(1)}");
        var kernelDevices = await OnAsync(0, $"{flock.Nodes[0].EnterRouter()} ip -o link show type wireguard");
        var link =
            kernelDevices.Trim().Length > 0
                ? "with the kernel's WireGuard"
                : "with wireguard-go, not the kernel's module";
        const string Peer = "plain wireguard-go",
            Gateway = "the gateway ('uses … as 127.0.0.1:PORT')";
        return
        [
            RowOf($"throughput between nodes, {link}", bytes[0], bytes[1], Peer, "MB/s", aim: 0.9),
            RowOf("the same against the gateway", bytes[0], bytes[2], Gateway, "MB/s"),
            RowOf($"new connections between nodes, {link}", calls[0], calls[1], Peer, "a second", aim: 0.9),
            RowOf("the same against the gateway", calls[0], calls[2], Gateway, "a second"),
        ];
    }

    private async Task<Row[]> ComparePublishedAsync()
    {
        var far = $"{flock.Nodes[1].Host.Address}";
        var (bytes, calls) = await InTurnsAsync(
            new(script => OnAsync(0, script), (far, 5301), (far, 5302)),
            new(script => OnAsync(0, script), (far, SinkPort), (far, PagePort))
        );
        const string Peer = "the machine's network";
        return
        [
            RowOf("throughput of a published port", bytes[0], bytes[1], Peer, "MB/s", aim: 0.9),
            RowOf("new connections to it", calls[0], calls[1], Peer, "a second"),
        ];
    }

    private static string TunnelAddressOf(int host) => $"10.78.0.{host + 1}";

    private Task<string> StartWireGuardAsync(int host, int other) =>
        OnAsync(
            host,
            $"""
            wireguard-go {DeviceOf(host)}
            wg set {DeviceOf(host)} listen-port 51820 private-key key{host} peer $(wg pubkey <key{other}) \
              endpoint {flock.Nodes[other].Host.Address}:51820 allowed-ips {TunnelAddressOf(other)}/32
            ip address add {TunnelAddressOf(host)}/24 dev {DeviceOf(host)}
            ip link set {DeviceOf(host)} up
            """
        );

    private Task<string> OnAsync(int host, string script) =>
        ProgramsContest.ShellAsync(flock.Lab, host, script, cancellationToken);

    private Task<string> InsideAsync(string script) =>
        crux.CruxAsync(["exec", "source1", "--", "sh", "-c", script], cancellationToken);

    /// <summary>Where the clients run, and what they call.</summary>
    private sealed record Path(
        Func<string, Task<string>> RunAsync,
        (string Host, int Port) Sink,
        (string Host, int Port) Page
    );
}
