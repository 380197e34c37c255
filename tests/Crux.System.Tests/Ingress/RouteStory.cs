using Crux.System.Tests.Lab;
using Crux.System.Tests.Monitoring;
using static Crux.System.Tests.Ingress.WebSite;

namespace Crux.System.Tests.Ingress;

/// <summary>The parts of <see cref="IngressTests"/> about what passes through a route, and what does not.</summary>
internal sealed class RouteStory(WebSite site)
{
    private const string Status = $"{Curl} -o /dev/null -w '%{{http_code}}\\n'";

    private const string Others = """
        run box1 where name == "node3" {
          image "./nginx"
          network private
          port http = 80
          check http on http
          route "shop.internal/me" to http
          route "*.wild.example"
        }
        run grpc1 where name == "node3" {
          exec "/usr/sbin/nginx" "-e" "stderr" "-p" "${dir}" "-c" "grpc.conf"
          file "grpc.conf" from "grpc.conf"
          port grpc
          check tcp on grpc
          route "http://plain.internal/plain.Grpc" to grpc
        }
        run galumph2 where name == "node3" {
          args "serve" "--name" "routed"
          route "shop.internal/grpc.health.v1.Health"
        }
        run idle1 x0 {
          exec "/bin/true"
          port http
          route "shop.internal/idle" to http
        }
        """;

    // It speaks HTTP/2 only, and ends its answer with a trailer. With ssi the answer has no length, as in gRPC.
    private const string Grpc = """
        daemon off; pid grpc.pid; events {}
        http {
          access_log off; client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
          server { listen ${port.grpc} http2; ssi on; ssi_types *; add_trailer grpc-status 0; return 200 ok; }
        }
        """;

    public async Task PassAsync()
    {
        var client = site.Client;
        DebianImages.Nginx(site.Flock.Flock.Lab.Directory.In("nginx"));
        site.Flock.Write("others.khan", Others);
        site.Flock.Write("grpc.conf", Grpc);
        site.Flock.Write("streams.py", WebPrograms.Streams);
        await client.RunAsync(
            $"crux publish {Path.GetDirectoryName(Programs.Load)} --as galumph2_1; crux apply others.khan --wait"
        );
        await client.UntilAsync($"{Curl} -f https://shop.internal/me");

        Assert.Equal(
            "one 1.1\none 2\n",
            (
                await client.RunAsync(
                    $"for v in 1.1 2; do echo $({Curl} --http$v -w '%{{http_version}}' https://shop.internal/); done"
                )
            )
        );
        Assert.Equal(
            "one /mega/a%252Fb?c=%20\n",
            await client.RunAsync($"{Curl} 'https://shop.internal/mega/a%252Fb?c=%20'")
        );
        Assert.Equal(
            "one /mega/a\none /mega/b\n400 Bad Request\n",
            await client.RunAsync(
                $"for path in /idle/../mega/a https://shop.internal/idle/%2e%2e/mega/b /mega/..%2Fidle; do {Curl} --http1.1 --request-target $path https://shop.internal; done"
            )
        );
        Assert.Equal(
            "one\none\none\n",
            await client.RunAsync(
                $"{Curl} -H 'Host: SHOP.Internal.:443' https://shop.internal/; LANG=C.UTF-8 {Curl} https://bücher.internal/ https://xn--bcher-kva.internal"
            )
        );
        Assert.Equal("box1-0\n", await client.RunAsync($"{Curl} https://a.wild.example/"));
        Assert.Equal(
            "308 https://shop.internal/a?b",
            await client.RunAsync($"{Curl} -o /dev/null -w '%{{http_code}} %{{redirect_url}}' shop.internal/a?b")
        );
        Assert.Equal(
            "503 Service Unavailable\n404 Not Found\n404 Not Found\n",
            await client.RunAsync(
                $"{Curl} https://shop.internal/idle/x; {Curl} -k https://10.77.0.1/; {Curl} -H 'Host: a.b.wild.example' 10.77.0.2"
            )
        );

        Assert.Equal("data: first\necho\n", await client.RunAsync("python3 streams.py"));
        const string Call = $"{Curl} -v -H 'content-type: application/grpc' -H 'te: trailers' -o /dev/null";
        await client.RunAsync("head -c 5 /dev/zero >empty");
        Assert.Contains(
            "grpc-status: 0",
            await client.RunAsync(
                $"{Call} --data-binary @empty --http2 https://shop.internal/grpc.health.v1.Health/Check"
            )
        );
        // Without a body: nginx would answer before it has come, and curl takes the stream's early end for an error.
        Assert.Contains(
            "grpc-status: 0",
            await client.RunAsync(
                $"{Call} -X POST --http2-prior-knowledge -H 'Host: plain.internal' 10.77.0.1/plain.Grpc/Call"
            )
        );

        // More than a 32-bit count holds, while the gateway's memory stays small.
        var gateway = Assert.Single(site.Flock.Pids($"{Programs.Fulcrum} gateway", site.Flock.Nodes[0]));
        var upload = await client.RunAsync(
            $"""
            truncate -s 2100M big; {Curl} --max-time 170 -X POST -T big -H 'Host: plain.internal' 10.77.0.1/size; rm big
            awk '/VmHWM/ {"{"} print ($2 < 400000) {"}"}' /proc/{gateway}/status
            """
        );
        Assert.Equal($"{2100L << 20}\n1\n", upload);
    }

    public async Task NameTheClientAsync()
    {
        const string Forged =
            "-H 'X-Forwarded-For: 192.0.2.1, 192.0.2.2' -H 'X_Forwarded_For: 1' -H 'Forwarded: for=1' -H 'X-Forwarded-Proto: https'";
        const string Ask = $"{Curl} {Forged} -H 'Host: plain.internal' 10.77.0.1/headers";
        Assert.Equal(Seen("10.77.0.3", "http"), await site.Client.RunAsync(Ask));
        Assert.Equal(Seen("192.0.2.2", "https"), await site.Shells[1].RunAsync(Ask));

        static string Seen(string client, string scheme) =>
            $"host=plain.internal x-forwarded-for={client} x-forwarded-host=plain.internal x-forwarded-proto={scheme} x-real-ip={client}\n";
    }

    public async Task LimitClientsAsync()
    {
        site.Flock.Write("flood.py", WebPrograms.Flood);
        Assert.Equal(
            "431\n",
            await site.Client.RunAsync($"{Status} -H \"Big: $(head -c 70000 /dev/zero | tr '\\0' x)\" shop.internal")
        );
        var flood = site.Client.Start("python3 flood.py");
        await Eventually.HoldsAsync(
            Running.RunningFlock.Limit,
            () => flood.Out.Length > 0 ? null : flood.Story,
            TestContext.Current.CancellationToken
        );
        Assert.Equal("one\n", await site.Shells[0].RunAsync($"{Curl} https://shop.internal/"));
        await KeepToHordesAndRulesAsync(site.Shells[0]);
        await flood.WaitForExitAsync(Running.RunningFlock.Limit, TestContext.Current.CancellationToken);
        Assert.Equal("limited\nclosed\n", flood.Out);
    }

    public async Task ShowAsync()
    {
        var client = site.Client;
        await client.RunAsync($"{Curl} 'https://shop.internal/odd%1B%5B2J%0A%22?secret=pear'");
        var line = await client.UntilAsync("crux logs --access web1 --grep odd | grep .");
        Assert.Matches(
            @"^\S+ node1 \| 10\.77\.0\.3 GET shop\.internal/odd[^\x1b\n]+ 200 [\d.]+ ms web1\.\S+ on node\d\n$",
            line
        );
        Assert.DoesNotContain("pear", line);
        Assert.Matches(
            @"https://shop.internal/idle +idle1 +none serves +the flock's own +1 +1 ",
            await client.RunAsync("crux ingress")
        );
        var metrics = await site.Shells[0].RunAsync($"{Curl} 127.0.0.1:9464/metrics | grep ^crux_ingress");
        Assert.Matches(
            @"crux_ingress_requests_total\{.*crux_route=""shop.internal/idle"".*crux_status=""5xx"".*\} 1\b",
            metrics
        );
        Assert.Matches(@"crux_ingress_latency_bucket_total\{.*le=""\+Inf""", metrics);
        await BrowseAsync();
        Assert.Matches(
            @"no\s+node\s+serves\s+the\s+routes\s+of\s+'\w+'\s+and\s+3\s+more",
            await client.RunAsync("crux delete site", 1)
        );
        await client.RunAsync("crux delete others --wait");
    }

    private async Task BrowseAsync()
    {
        var (directory, cancel) = (site.Flock.Flock.Lab.Directory, TestContext.Current.CancellationToken);
        await using var dashboard = await DashboardRun.StartAsync(directory, site.Flock.Asked.Socket, cancel);
        await dashboard.Page.GoToAsync(await dashboard.LinkAsync());
        await dashboard.ShowsAsync("Ingress");
        await dashboard.Page.Keyboard.PressAsync("8");
        await dashboard.ShowsAsync(
            @"https://shop\.internal/idle idle1 none the flock's own 1 1 .* node1 10\.77\.0\.1 80, 443 serving"
        );
        Assert.Empty(dashboard.Errors);
    }

    private async Task KeepToHordesAndRulesAsync(Running.OperatorShell shell)
    {
        const string Team =
            "run web1 {\n exec \"/usr/bin/python3\" \"server.py\"\n file \"server.py\" from \"server.py\"\n env WORD = \"team\"\n";
        site.Flock.Write("thief.khan", $"{Team} port http\n route \"shop.internal/admin\" to http\n}}");
        site.Flock.Write(
            "team.khan",
            $"{Team} port http\n check tcp on http\n route \"team.internal/a\"\n route \"team.internal\"\n}}"
        );
        await shell.RunAsync("crux node assign node3 pool=team; crux horde create team --nodes 'pool == \"team\"'");
        Assert.Contains(
            "'web1' has shop.internal",
            await shell.RunAsync("crux apply thief.khan --horde team 2>&1 | tr -s ' \n' ' '")
        );
        await shell.RunAsync("crux apply team.khan --horde team --wait");
        await shell.UntilAsync($"{Curl} https://team.internal/ | grep -x team");
        Assert.Equal(
            "team.internal\nteam.internal\n",
            await shell.RunAsync("crux ingress --horde team --json | grep -oP '\"host\":\"\\K[^\"]+'")
        );
        Assert.DoesNotContain("shop.internal", await shell.RunAsync("crux logs --access --horde team"));

        await shell.RunAsync("crux trust allow team/other1 team/web1");
        await shell.UntilAsync($"{Curl} https://team.internal/ | grep 503");
        await shell.UntilAsync("crux ingress | tr -s ' \n' ' ' | grep \"trust rules don't let team/crux-ingress\"");
        await shell.RunAsync("crux trust allow team/crux-ingress team/web1");
        await shell.UntilAsync($"{Curl} https://team.internal/ | grep -x team");
        await shell.RunAsync("crux delete team --horde team");
    }
}
