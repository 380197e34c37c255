using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Ingress;

/// <summary>Services that sleep and scale, on real daemons. The first node serves the routes.</summary>
public sealed class LoadTests
{
    private const string Curl = "curl -sS --max-time 80 -H 'Host: web.internal'";

    private const string Clients =
        $"for client in 1 2 3 4 5 6; do (while [ ! -e done ]; do {Curl} 10.77.0.1/slow; done >>answers) & done; wait";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_service_sleeps_and_wakes_for_http_and_tcp_and_says_why_it_cannot_start()
    {
        await using var flock = await RunningFlock.CreateAsync(1);
        var shell = await StartAsync(flock, "", "volume data\nroute tcp 7001 to http\nsleep after 1s");

        await shell.UntilAsync("crux ps | grep 'web1 .* asleep'");
        Assert.Equal("5\n", await shell.RunAsync($"{Curl} -d hello 10.77.0.1/size"));
        await flock.WhenRunningAsync("/usr/bin/python3 server.py", 0);
        Assert.Equal("one\n", await shell.RunAsync($"{Curl} 10.77.0.1:7001"));
        await flock.WhenRunningAsync("/usr/bin/python3 server.py", 0);

        var volume = (await flock.JsonAsync("volume", "ls")).GetProperty("volumes")[0].GetProperty("path").GetString();
        await File.WriteAllTextAsync($"{volume}/broken", "", Cancel);
        Assert.Equal("503 Service Unavailable\n", await shell.RunAsync($"{Curl} 10.77.0.1"));
        await shell.UntilAsync("crux logs --access web1 | grep \"503 .* can't start: web1.0 on node1 .*exit code 3\"");
        await shell.UntilAsync("crux status | grep 'web1 has 0 of 1 serving'");
    }

    [Fact, Trait("Length", "Long")]
    public async Task The_count_follows_the_requests_and_survives_a_rollout_and_the_leader()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        var shell = await StartAsync(flock, "max 3", "scale by requests 2\nscale down after 2s\nsleep after 5s");
        var clients = shell.Start(Clients);
        await flock.WhenServingAsync(3);

        await shell.RunAsync("sed -i s/one/two/ site.khan; crux apply site.khan --wait");
        var pids = (await flock.WhenServingAsync(3)).Select(it => it.Pid).Order().ToList();
        await RestartLeaderAsync(flock);
        Assert.Equal(pids, (await flock.WhenServingAsync(3)).Select(it => it.Pid).Order());

        flock.Write("done", "");
        Assert.Equal(0, await clients.WaitForExitAsync(RunningFlock.Limit, Cancel));
        Assert.Equal("one\ntwo\n", await shell.RunAsync("sort -u answers"));
        await shell.UntilAsync("crux why web1 | grep 'It is asleep'");
        Assert.Matches(
            "-> 3 +\\d+ open requests\n.* 3 -> 2 +the load stayed low",
            await shell.RunAsync("crux why web1")
        );

        await RestartLeaderAsync(flock);
        Assert.Equal("two\n", await shell.RunAsync($"{Curl} 10.77.0.1"));
    }

    [Fact, Trait("Length", "Long")]
    public async Task The_count_follows_the_cpu_until_an_operator_fixes_it()
    {
        await using var flock = await RunningFlock.CreateAsync(1);
        var shell = await StartAsync(flock, "max 2", "cpu 0.2\nscale by cpu 20%");
        shell.Start($"while [ ! -e done ]; do {Curl} '10.77.0.1/[1-1000]' >/dev/null; done");

        await flock.WhenServingAsync(2);
        flock.Write("done", "");

        Assert.Matches("1 -> 2 +\\d+% CPU", await shell.RunAsync("crux why web1"));
        Assert.Contains("turns off the scaling", await shell.RunAsync("crux scale web1 1 --wait"));
        await flock.WhenServingAsync(1);
    }

    [Fact, Trait("Length", "Long")]
    public async Task No_request_fails_while_many_new_instances_without_a_check_do_not_listen_yet()
    {
        await using var flock = await RunningFlock.CreateAsync(1);
        await flock.StartAndSealAsync();
        flock.Write("server.py", "import time\ntime.sleep(6)\n" + WebPrograms.Server);
        const string List = """
            ingress on all
            run web1 {
              exec "/usr/bin/python3" "server.py"
              file "server.py" from "server.py"
              env WORD = "one"
              port http
              route "http://web.internal"
            }
            """;
        flock.Write("site.khan", List);
        var shell = new OperatorShell(flock, flock.Nodes[0], flock.Flock.Lab.Directory.FullName);
        await shell.RunAsync("crux apply site.khan --wait");
        await shell.UntilAsync($"{Curl} 10.77.0.1 | grep one");
        var clients = shell.Start(Clients);

        await shell.RunAsync("crux scale web1 12 --wait; sleep 6; touch done");

        Assert.Equal(0, await clients.WaitForExitAsync(RunningFlock.Limit, Cancel));
        Assert.Equal("one\n", await shell.RunAsync("sort -u answers"));
    }

    private static async Task RestartLeaderAsync(RunningFlock flock)
    {
        var leader = await flock.Flock.LeaderAsync(flock.Nodes[0], Cancel);
        leader.Process.Signal(LabSignal.Kill);
        await leader.Process.WaitForExitAsync(RunningFlock.Limit, Cancel);
        RunningFlock.Start(leader);
    }

    private static async Task<OperatorShell> StartAsync(RunningFlock flock, string limits, string lines)
    {
        await flock.StartAndSealAsync();
        const string Breaks = "import os\nif os.path.exists(os.environ.get('DATA', '') + '/broken'): exit(3)\n";
        flock.Write("server.py", Breaks + WebPrograms.Server);
        flock.Write(
            "site.khan",
            $$"""
            ingress on name == "node1"
            run web1 {{limits}} {
              exec "/usr/bin/python3" "server.py"
              file "server.py" from "server.py"
              env WORD = "one"
              {{(lines.Contains("volume") ? "env DATA = \"${volume.data}\"" : "check tcp on http")}}
              port http
              watch 0s
              route "http://web.internal"
              {{lines}}
            }
            """
        );
        var shell = new OperatorShell(flock, flock.Nodes[0], flock.Flock.Lab.Directory.FullName);
        await shell.RunAsync("crux apply site.khan --wait");
        return shell;
    }
}
