using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Networks;

/// <summary>What a real node opens and keeps for a project and a list that ask for nothing special.</summary>
public sealed class DoorTests
{
    private const string Curl = "curl -sg --max-time 10";

    private const string Project = $$$"""
        x-tool: &tool
          image: {{{LabRegistry.Address}}}/tool:1
          stop_signal: SIGKILL
          cpus: 1
          deploy: {update_config: {monitor: 0s}}
        services:
          web:
            <<: *tool
            command: [sh, -c, "echo private-line; exec httpd -f -h /www"]
            logging: {driver: none}
            ports: ["8080:80", "0.0.0.0:8081:80", "[::1]:8082:80"]
            volumes: ["rows:/rows"]
        volumes:
          rows: {name: "${ROWS:-rows_prod}"}
        """;

    private const string List = """
        ingress on all
        run box1 {
          image "./tool"
          exec "/bin/busybox" "httpd" "-f" "-h" "/www" "-p" "6379"
          port redis = 6379
          check tcp on redis
          stop within 100ms
        }
        run page1 {
          exec "/bin/busybox" "httpd" "-f" "-h" "${dir}" "-p" "${port.http}"
          file "index.html" = "page\n"
          port http = 8090
          check tcp on http
          stop within 100ms
          route "http://page.internal" { allow "10.77.0.1" }
        }
        run echo1 {
          exec "/usr/bin/python3" "-c" "import socket as s\nu = s.socket(2, 2)\nu.bind(('', 53))\nwhile True: u.sendto(*u.recvfrom(9000))"
          network private
          port echo = 53 udp publish 5353 ipv6
        }
        """;

    private const string Datagram =
        "python3 -c \"import socket as s; u = s.socket(10, 2); u.settimeout(1); u.sendto(b'x' * 2000, ('::1', 5353)); print(len(u.recv(9000)))\"";

    [Fact]
    public async Task Only_published_ports_and_routes_lead_in_and_a_project_gets_only_its_own_data()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(1);
        var shell = await StartAsync(flock);
        await shell.RunAsync(
            "crux apply doors.khan; crux apply my_shop/compose.yaml --wait; crux apply doors.khan --wait"
        );

        Assert.Equal("page\n", await shell.UntilAsync($"{Curl} -f -H 'Host: page.internal' 10.77.0.1"));
        Assert.Equal("", await ListOpenAsync(shell, "10.77.0.1:8090 10.77.0.1:6379"));
        await shell.UntilAsync($"{Curl} -f '[::1]:8080'");
        Assert.Equal(
            "[::1]:8080\n10.77.0.1:8080\n10.77.0.1:8081\n[::1]:8082\n",
            await ListOpenAsync(shell, "[::1]:8080 10.77.0.1:8080 [::1]:8081 10.77.0.1:8081 [::1]:8082 10.77.0.1:8082")
        );
        Assert.Equal("2000\n", await shell.UntilAsync(Datagram));
        var output = await shell.RunAsync("crux logs my-shop-web");
        Assert.Contains("logs off", output);
        Assert.DoesNotContain("private-line", output);

        await KeepDataApartAsync(shell);
    }

    private static async Task KeepDataApartAsync(OperatorShell shell)
    {
        const string Apply = "crux apply my_shop/compose.yaml --wait",
            Rows = "crux exec my-shop-web -- busybox ls /rows";
        await shell.RunAsync("crux exec my-shop-web -- busybox touch /rows/real");
        Assert.Contains("--switch-volumes", await shell.RunAsync($"ROWS=rows_scratch {Apply}", expected: 1));
        await shell.RunAsync($"ROWS=rows_scratch {Apply} --switch-volumes");
        Assert.Equal("", await shell.RunAsync(Rows));

        await shell.RunAsync("crux delete my_shop/compose.yaml --wait");
        Assert.Contains("my_shop", await shell.RunAsync("crux apply my-shop/compose.yaml", expected: 1));
        await shell.RunAsync(Apply);
        Assert.Equal("real\n", await shell.RunAsync(Rows));
    }

    private static Task<string> ListOpenAsync(OperatorShell shell, string addresses) =>
        shell.RunAsync($"set -f; for to in {addresses}; do if {Curl} -o /dev/null $to; then echo $to; fi; done");

    private static async Task<OperatorShell> StartAsync(RunningFlock flock)
    {
        var lab = flock.Flock.Lab.Directory;
        var shell = new OperatorShell(flock, flock.Nodes[0], lab.FullName);
        flock.Nodes[0].Start();
        LabRegistry.Start(flock, shell);
        _ = new TestImage(
            lab.In("tool"),
            """{"Cmd": ["sh"]}""",
            [
                ["www/index.html = box"],
            ]
        );
        await shell.RunAsync("mkdir my_shop my-shop");
        flock.Write("my_shop/compose.yaml", Project);
        flock.Write("my-shop/compose.yaml", Project);
        flock.Write("doors.khan", List);
        await shell.UntilAsync(
            $"skopeo copy -q --dest-tls-verify=false oci:tool docker://{LabRegistry.Address}/tool:1"
        );
        await shell.UntilAsync("crux flock seal --solo");
        await flock.UntilAsync(["lists"], _ => true);
        return shell;
    }
}
