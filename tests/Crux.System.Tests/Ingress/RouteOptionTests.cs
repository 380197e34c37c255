using Crux.System.Tests.Running;

namespace Crux.System.Tests.Ingress;

/// <summary>Guards and TCP routes on three nodes, with nginx behind them.</summary>
public sealed class RouteOptionTests
{
    private const string Status = "curl -s --max-time 30 -o /dev/null -w '%{http_code}\\n' -H 'Host: shop.internal'";

    private const string Nginx = """
        daemon off; pid site.pid; events {}
        http {
          access_log off; client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
          server {
            listen ${port.http};
            location / { return 200 "$http_remote_user"; }
            location /verify {
              if ($cookie_session != ann) { return 302 https://login.internal/; }
              add_header Remote-User ann; return 204;
            }
          }
          server { listen ${port.behind} proxy_protocol; return 200 "$proxy_protocol_addr $proxy_protocol_server_port"; }
        }
        """;

    private const string Greeter = """
        import resource, socket
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        listener, held = socket.create_server(('', 5300)), []
        while True:
            held.append(listener.accept()[0])
            held[-1].send(b'!')
        """;

    // It opens connections until one is refused, from enough addresses to stay below a client's limit.
    private const string Crowd = """
        import resource, socket, subprocess, sys
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        held = []
        try:
            while len(held) < 9000:
                client = socket.create_connection(('127.0.0.1', 7001), source_address=(f'127.1.0.{len(held) // 500 + 1}', 0))
                client.recv(1)[0]
                held.append(client)
        except ConnectionResetError:
            print(len(held), flush=True)
            subprocess.run(sys.argv[1:])
        """;

    [Fact]
    [Trait("Length", "Long")]
    public async Task Guards_hold_on_every_node_when_an_apply_is_done_and_a_new_password_refuses_no_user()
    {
        await using var flock = await CreateAsync();
        var client = await ServeAsync(flock);
        Assert.Equal("10.77.0.3 7000", await client.UntilAsync("curl -sf 10.77.0.1:7000"));
        Assert.Equal("ann", await client.UntilAsync("curl -sf -b session=ann -H 'Host: wiki.internal' 10.77.0.1"));
        await client.RunAsync("curl -si -H 'Host: wiki.internal' 10.77.0.1 | grep 'Location: https://login.internal/'");

        await client.RunAsync(SetUsers("bob"));
        WriteList(flock, "password \"${secret.users}\"");
        Assert.Equal(
            "401\n401\n401\n",
            await client.RunAsync(
                $"crux apply site.khan --wait >/dev/null; for n in 1 2 3; do {Status} 10.77.0.$n; done"
            )
        );

        var changes = string.Join(
            "; ",
            "cde".Select(user =>
                $"{SetUsers($"{user}")}; until {Status} -u {user}:x 10.77.0.1 | grep -q 200; do :; done"
            )
        );
        await client.RunAsync(
            $"(while [ ! -e changed ]; do {Status} -u ann:x 10.77.0.1; done >seen) & {changes}; touch changed; wait"
        );
        Assert.Equal("200\n", await client.RunAsync("sort -u seen"));

        // Its gateway serves on, and never hears of the new guard.
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, TestContext.Current.CancellationToken);
        flock.Nodes[0].Process.Signal(Lab.LabSignal.Kill);
        WriteList(flock, "allow \"192.0.2.1\"");
        await client.UntilAsync("crux apply site.khan --wait >said 2>&1");
        Assert.Matches(@"ingress\s+node\s+node1\s+is\s+lost", await client.RunAsync("cat said"));
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task A_service_gets_8192_connections_from_other_nodes_and_its_neighbour_still_gets_more()
    {
        await using var flock = await CreateAsync();
        await ServeAsync(flock);
        flock.Write("crowd.py", Crowd);
        var first = new WebSite(flock).Shells[0];

        var crowd = first.Start($"exec python3 crowd.py {Status} 127.0.0.1");
        await crowd.WaitForExitAsync(TimeSpan.FromMinutes(10), TestContext.Current.CancellationToken);

        Assert.Equal("8192\n200\n", crowd.Out);
    }

    private static Task<RunningFlock> CreateAsync()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "nginx needs a user of its own.");
        return RunningFlock.CreateAsync(3);
    }

    private static string SetUsers(string other) =>
        $"printf '%s\\n' ann:$(openssl passwd -apr1 x) {other}:$(openssl passwd -apr1 x) | crux secret set web1 users >/dev/null";

    private static async Task<OperatorShell> ServeAsync(RunningFlock flock)
    {
        flock.Nodes.ToList().ForEach(WebSite.StartNode);
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, TestContext.Current.CancellationToken);
        await flock.CruxAsync("flock", "seal", "--expect", "3");
        flock.Write("site.conf", Nginx);
        flock.Write("greeter.py", Greeter);
        WriteList(flock, "");
        var client = new WebSite(flock).Client;
        await client.RunAsync("crux apply site.khan --wait");
        return client;
    }

    private static void WriteList(RunningFlock flock, string guard) =>
        flock.Write(
            "site.khan",
            $$"""
            ingress on all
            run web1 where name == "node2" {
              exec "/usr/sbin/nginx" "-e" "stderr" "-p" "${dir}" "-c" "site.conf"
              file "site.conf" from "site.conf"
              port http
              port behind
              check tcp on http
              watch 0s
              route "http://shop.internal" to http { {{guard}} }
              route "http://wiki.internal" to http { ask web1 "/verify" }
              route tcp 7000 to behind { proxy protocol v2 }
            }
            run greeter1 where name == "node2" {
              exec "/usr/bin/python3" "greeter.py"
              file "greeter.py" from "greeter.py"
              port line = 5300
              route tcp 7001 to line
            }
            """
        );
}
