using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Monitoring;

/// <summary>Three real daemons, seen through crux, Chromium and Prometheus.</summary>
public sealed class MonitoringTests
{
    private const string Password = "correct-horse",
        Literal = "battery-staple",
        Markup = "<img src=x onerror=alert(1)>";

    private const string Shop = $$"""
        run galumph2 x2 apart node {
          args "serve" "--name" "${node.name}"
        }
        run clock1 x2 apart node {
          port metrics
          memory 64MiB
          update canary 1, all
        }
        once migrate1 {
          exec "/bin/true"
        }
        run leaky1 x1 {
          exec "/bin/sh" "-c" "echo $PASSWORD {{Literal}}; sleep 3; exit 3"
          env PASSWORD = "${secret.password}"
          check exec "/bin/sh" "-c" "echo $PASSWORD; exit 1"
        }

        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Length", "Long")]
    public async Task An_operator_sees_and_steers_a_running_flock()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        foreach (var node in flock.Nodes)
            node.Start("--rack", $"rack-{node.Name}", "--metrics", "0.0.0.0:9464");
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, Cancel);
        await flock.CruxAsync("flock", "seal", "--expect", "3");
        await flock.UntilAsync(["lists"], _ => true);
        var clock = flock.Write(
            "clock.sh",
            $"#!/bin/sh\necho '{Markup}'\nwhile sleep 0.5; do echo tick $((n += 1)); done\n"
        );
        await flock.CruxAsync("publish", clock, "--as", "clock1_1");
        await flock.CruxAsync("publish", Path.GetDirectoryName(Programs.Load)!, "--as", "galumph2_1");
        await flock.CruxAsync("secret", "set", "leaky1", "password", "--file", flock.Write("password", Password));
        await flock.CruxAsync("trust", "allow", "web", "galumph2");
        await flock.CruxAsync("apply", flock.Write("shop.khan", Shop));
        await flock.UntilAsync(["ps"], output => Regex.Count(output, " serving ") == 4);
        await flock.CruxAsync("publish", clock, "--as", "clock1_2");
        StartPrometheus(flock);

        await SetLogLevelsAsync(flock);
        await ReadLogsAndUsageAsync(flock);
        await BundleAsync(flock);
        await RestartFromAfarAsync(flock);
        await ScrapeAsync(flock);
        await using var dashboard = await DashboardRun.StartAsync(
            flock.Flock.Lab.Directory,
            flock.Asked.Socket,
            Cancel,
            "--operator-key",
            flock.Flock.Lab.Directory.In("lab.operator")
        );
        await BrowseAsync(dashboard);
        await SteerRolloutAsync(flock, dashboard);

        Assert.Matches(
            @"(?s)applied the list shop.*leaky1.0 on \w+ ended and .* restarted: exit code 3.*asked to pause.*clock1_2\) was reverted",
            await flock.CruxAsync("events", "--limit", "2000")
        );
        await dashboard.Page.Keyboard.PressAsync("1");
        await flock.PowerOffAsync(flock.Nodes[2]);
        await dashboard.ShowsAsync(@"1 lost in the last hour.*rack-node3 node3 lost");
        Assert.Matches(@"node3 at \S+ fell silent", await flock.CruxAsync("events"));
        await flock.PowerOffAsync(flock.Nodes[1]);
        await dashboard.ShowsAsync("The registry is away");
        Assert.Empty(dashboard.Errors);
    }

    private static async Task SetLogLevelsAsync(RunningFlock flock)
    {
        Assert.Contains(
            "2 running instances of galumph2",
            await flock.CruxAsync(
                "log",
                "set",
                "Microsoft.AspNetCore.Hosting=Information",
                "--service",
                "galumph2",
                "--for",
                "10m"
            )
        );
        var hosts = (await flock.PsAsync("galumph2")).Select(it => flock.Nodes.Single(node => node.Name == it.Node));
        var callers = hosts
            .Zip(["web", "batch"], (node, name) =>
                new LoadCaller(
                    node,
                    "galumph2",
                    loops: 1,
                    pauseMs: 100,
                    settings: new Dictionary<string, string> { ["CRUX__CLIENTNAME"] = name }
                )
            )
            .ToList();
        await flock.UntilAsync(["calls"], output =>
            Regex.IsMatch(output, "(?s)batch +galumph2 +refused.*web +galumph2 +allowed")
        );
        await flock.UntilAsync(["logs", "galumph2", "--grep", "Request starting"], output =>
            output.Contains("galumph2.0") && output.Contains("galumph2.1")
        );
        callers.ForEach(caller => caller.Process.Signal(LabSignal.Kill));

        await flock.CruxAsync("log", "set", "Crux.Monitoring=Debug", "--on", "rack == \"rack-node2\"");
        Assert.Matches(@"Crux.Monitoring +Debug +\d+m \d+s +1\n", await flock.CruxAsync("log", "list", "--on", "all"));
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            () => flock.Nodes[1].Process.Out.Contains("Answering a survey") ? null : "node2 logs no debug line",
            Cancel
        );
        Assert.DoesNotContain("Answering a survey", flock.Nodes[0].Process.Out);
    }

    private static async Task ReadLogsAndUsageAsync(RunningFlock flock)
    {
        async Task<List<JsonNode>> LinesAsync(params string[] options) =>
            [
                .. (await flock.CruxAsync(["logs", "clock1", "--json", .. options]))
                    .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                    .Select(line => JsonNode.Parse(line)!),
            ];
        await flock.UntilAsync(["logs", "clock1"], output => Regex.Count(output, "tick 4\n") == 2);
        var times = (await LinesAsync()).ConvertAll(line => (string)line["at"]!);
        Assert.Equal(times.Order(StringComparer.Ordinal), times);
        Assert.Equal(times[5], (string)(await LinesAsync("--since", times[5]))[0]["at"]!);
        Assert.Equal(
            ["tick 2", "tick 2"],
            (await LinesAsync("--grep", "(?i)TICK [12]$", "--tail", "1")).Select(line => (string)line["text"]!)
        );
        Assert.Contains("backslash", await flock.CruxAsync(2, "logs", "clock1", "--grep", "("));

        var top = JsonNode.Parse(await flock.CruxAsync("top", "--sort", "memory", "--limit", "2", "--json"))!;
        Assert.Equal(["galumph2", "galumph2"], top["instances"]!.AsArray().Select(it => (string)it!["name"]!));
        Assert.InRange((long)top["instances"]![1]!["memoryBytes"]!, 5 << 20, 1 << 30);
    }

    private static async Task BundleAsync(RunningFlock flock)
    {
        await flock.UntilAsync(["ps", "leaky1", "--json"], output => output.Contains($"{Password} {Literal}"));
        var (asked, clock) = (flock.Asked, (await flock.PsAsync("clock1"))[0]);
        flock.Asked = flock.Nodes.Single(node => node.Name == clock.Node);
        await flock.CruxAsync("exec", "clock1.0", "--", "/bin/echo", Password);
        var path = flock.Flock.Lab.Directory.In("bundle.tar.gz");
        Assert.DoesNotContain("an error", await flock.CruxAsync("bundle", "--out", path));
        flock.Asked = asked;
        await using var tar = new TarReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
        var text = "";
        while (await tar.GetNextEntryAsync(cancellationToken: Cancel) is { } entry)
            text += await new StreamReader(entry.DataStream!).ReadToEndAsync(Cancel);
        Assert.All(["exit code 3", "rack-node3", "runs 'crux exec clock1"], word => Assert.Contains(word, text));
        var keys = Regex
            .Matches(
                File.ReadAllText(flock.Asked.FlockFile)
                    + File.ReadAllText(flock.Flock.Lab.Directory.In("lab.operator")),
                @"[\w+/]{24,}"
            )
            .Select(it => it.Value);
        Assert.All([Password, Literal, .. keys], secret => Assert.DoesNotContain(secret, text));
    }

    private static Task<string> RestartFromAfarAsync(RunningFlock flock) =>
        new OperatorShell(flock, flock.Asked, "/").RunAsync(
            $$"""
            id=$(crux members --json | grep -o '"id":"[0-9a-f]*","name":"{{flock.Asked.Name}}"' | cut -d '"' -f 4)
            env -u CRUX__SOCKET crux restart leaky1 --host {{flock.Asked.Host.Address}} --node-id $id --timeout 60s
            """
        );

    // With the configuration that the manual shows.
    private static void StartPrometheus(RunningFlock flock)
    {
        var manual = File.ReadAllText(Path.Combine(Programs.Root, "docs/guides/monitoring.md"))
            .Split("```yaml")[1]
            .Split("```")[0];
        flock.Write("alerts.yml", File.ReadAllText(Path.Combine(Programs.Root, "deploy/alerts.yml")));
        var config = flock.Write(
            "prometheus.yml",
            "global: {scrape_interval: 2s, evaluation_interval: 2s}" + manual.Replace("10.0.0.2", "127.0.0.1")
        );
        flock.Asked.Host.Start(
            "prometheus",
            "prometheus",
            [$"--config.file={config}", $"--storage.tsdb.path={config}.data", "--web.listen-address=127.0.0.1:9090"]
        );
    }

    private static async Task ScrapeAsync(RunningFlock flock)
    {
        var ruleMetrics = Regex
            .Matches(File.ReadAllText(flock.Flock.Lab.Directory.In("alerts.yml")), @"crux_[a-z]+_\w+")
            .Select(it => it.Value)
            .Distinct();
        string[] facts =
        [
            "sum(up{job='fulcrum'}) == 3",
            "count(up{job='services', crux_service='clock1'}) == 2",
            "count(crux_instance_cpu_time_seconds_total{crux_service='galumph2'} > 0.05 < 100) == 2",
            "crux_instance_memory_limit_bytes{crux_service='clock1'} == 64 * 1024 * 1024",
            "crux_instance_refused_forks_total == 0 and crux_instance_cpu_throttled_time_seconds_total == 0",
            "rpc_server_call_duration_seconds_bucket{rpc_method='crux.placement.v1.Placements/Apply', le='0.005'}",
            "rpc_server_call_duration_seconds_count{rpc_method='crux.placement.v1.Placements/Restart'} == 1",
            "ALERTS{alertname='CruxServiceDown', crux_service='leaky1'}",
            "absent(ALERTS{crux_service=~'clock1|migrate1'})",
            // That counter appears at the first change after the exporter's start. The stories of the ingress and of backups check their own metrics.
            .. ruleMetrics
                .Where(name =>
                    name is not ("crux_flock_leader_changes_total" or "crux_ingress_certificate_expiry_seconds")
                )
                .Where(name => name != "crux_backup_behind"),
        ];
        var failing = string.Join(
            " or ",
            facts.Select(fact => $"label_replace(absent({fact}), 'missing', \"{fact}\", '', '')")
        );
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            async () =>
            {
                var query = flock.Asked.Host.Start(
                    "promtool",
                    "promtool",
                    ["query", "instant", "http://127.0.0.1:9090", failing]
                );
                return await query.WaitForExitAsync(RunningFlock.Limit, Cancel) == 0 && query.Out.Trim().Length == 0
                    ? null
                    : query.Story;
            },
            Cancel
        );
    }

    // Only by keyboard.
    private static async Task BrowseAsync(DashboardRun dashboard)
    {
        var keys = dashboard.Page.Keyboard;
        await dashboard.Page.GoToAsync(await dashboard.LinkAsync());
        await dashboard.ShowsAsync(
            "Nodes 3 all reachable.*leaky1 has 0 of 1 serving: leaky1.0 on node.*See crux why leaky1.*rack-node3 node3.*Raft leader up"
        );
        await keys.PressAsync("2");
        await dashboard.ShowsAsync(@"clock1 healthy 2 of 2 clock1_1 shop [\d.]+%");
        await dashboard.ChooseAsync("clock1");
        await dashboard.ShowsAsync(@"clock1.1 serving.* of 64 MiB.*tick \d+.*Why these nodes.*all nodes");
        var last = await dashboard.Page.EvaluateExpressionAsync<int>(
            @"Math.max(...document.body.innerText.match(/(?<=tick )\d+/g))"
        );
        await dashboard.ShowsAsync($"tick {last + 1} ");
        await keys.TypeAsync("/onerror\n");
        await dashboard.ShowsAsync($"^(?!.*tick).*{Regex.Escape(Markup)}");
        Assert.Null(await dashboard.Page.QuerySelectorAsync("main img"));
        await keys.PressAsync("Escape");

        await keys.PressAsync("4");
        await dashboard.ShowsAsync("Applied lists.* shop ");
        await dashboard.ChooseAsync("shop");
        await (await dashboard.Page.WaitForSelectorAsync("textarea")).TypeAsync(
            "run nap1 x2 { exec \"/bin/sleep\" \"9\" }\n"
        );
        await dashboard.Page.ClickAsync("button.plan");
        await dashboard.ShowsAsync(@"nap1 2 to start \+ run nap1 x2");
        await dashboard.Page.TypeAsync("textarea", "rnu");
        await dashboard.Page.ClickAsync("button.plan");
        await dashboard.ShowsAsync(@"Line \d+ ");

        foreach (
            var (key, text) in new[]
            {
                ("5", "sha256:.* galumph2_1 .* node1 node2 node3"),
                ("6", @"batch galumph2 \S+ refused.*web galumph2 \S+ allowed"),
                ("7", "applied the list shop"),
            }
        )
        {
            await keys.PressAsync(key);
            await dashboard.ShowsAsync(text);
        }
    }

    private static async Task SteerRolloutAsync(RunningFlock flock, DashboardRun dashboard)
    {
        await flock.CruxAsync("update", "clock1");
        await dashboard.Page.Keyboard.PressAsync("3");
        await dashboard.ShowsAsync("clock1_1 → clock1_2 rolling.*Serving 1 of 2");
        foreach (
            var (button, state) in new[]
            {
                ("Pause", "paused"),
                ("Resume", "rolling"),
                ("Promote", "done"),
                ("Revert", "reverted"),
            }
        )
        {
            await dashboard.ActAsync(button, $"{button} the rollout of clock1.*Signed as root", "Asked to");
            await dashboard.ShowsAsync($"clock1_1 → clock1_2 {state}");
        }
    }
}
