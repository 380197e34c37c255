using System.Diagnostics;

namespace Crux.System.Tests.Running;

/// <summary>Troubles that the flock mends or names by itself. The stories share one flock, and run side by side.</summary>
[Trait("Length", "Long")]
public sealed class HealingTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Crashes_hangs_and_late_failures_are_mended_or_named()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        await flock.UntilAsync(["lists"], _ => true);
        var leader = await flock.Flock.LeaderAsync(flock.Nodes[0], Cancel);
        flock.Asked = flock.Nodes.First(node => node != leader);

        await Task.WhenAll(
            CrashOnOneNodeAsync(flock),
            HangAsync(flock),
            LowerCountAsync(flock),
            CrashLateAsync(flock),
            KeepSecretAsync(flock)
        );

        await flock.WhenJsonAsync(["status"], status =>
            !status.GetProperty("warnings").EnumerateArray().Any(it => $"{it}".Contains(" serving"))
        );
    }

    private static async Task CrashOnOneNodeAsync(RunningFlock flock)
    {
        var list = flock.Write(
            "frail.khan",
            """
            run frail1 prefer name == "node2" {
              exec "/bin/sh" "-c" "test $0 = node2 && exit 3; exec /bin/sleep 7401" "${node.name}"
            }
            """
        );
        await flock.CruxAsync("apply", list, "--wait");
        Assert.NotEqual("node2", Assert.Single(await flock.PsAsync("frail1")).Node);
        Assert.Contains(
            "frail1.0 has left node2, where it kept crashing: exit code 3.",
            await flock.CruxAsync("why", "frail1")
        );

        var broken = flock.Write("broken.khan", "run broken1 { exec \"/bin/sh\" \"-c\" \"exit 4\" }");
        Assert.Contains("does not stay up: exit code 4", await flock.CruxAsync(1, "apply", broken, "--wait"));
        Assert.Matches(
            @"broken1 has 0 of 1 serving: broken1.0 on node\d keeps crashing: exit code 4",
            await flock.CruxAsync("status")
        );
        await flock.CruxAsync("delete", "broken", "--wait");
    }

    private static async Task HangAsync(RunningFlock flock)
    {
        await flock.CruxAsync("apply", Write(""), "--wait");
        var frozen = Assert.Single(await flock.PsAsync("page1")).Pid!.Value;
        using (var stop = Process.Start("kill", ["-STOP", $"{frozen}"]))
            await stop.WaitForExitAsync(Cancel);
        await flock.WhenJsonAsync(["status"], status =>
            status.GetRawText().Contains("page1 has 0 of 1 serving: page1.0 on node")
        );
        Assert.Contains("\"service-short\"", await flock.CruxAsync(1, "doctor", "--json"));

        await flock.CruxAsync("apply", Write("restart unhealthy for 1s"), "--wait");
        Assert.NotEqual(frozen, Assert.Single(await flock.PsAsync("page1")).Pid);
        Assert.Contains(
            "The scheduler has restarted page1.0, because it stayed unhealthy",
            await flock.CruxAsync("why", "page1")
        );

        string Write(string rule) =>
            flock.Write(
                "page.khan",
                $$"""
                run page1 {
                  exec "/usr/bin/python3" "-m" "http.server" "${port.http}"
                  port http
                  check http "/" on http every 1s
                  stop within 1s
                  {{rule}}
                }
                """
            );
    }

    private static async Task LowerCountAsync(RunningFlock flock)
    {
        await flock.CruxAsync("apply", Write(2));
        await flock.WhenRunningAsync("/bin/sleep 7402", 1);
        await flock.UntilAsync(["why", "pair1"], why =>
            why.Contains("pair1.0 keeps crashing") && why.Contains("1 of 2 serving")
        );
        var pids = flock.Pids("/bin/sleep 7402");

        var step = (await flock.JsonAsync("plan", Write(1))).GetProperty("services")[0].GetProperty("steps")[0];
        Assert.Equal(("stop", 0), (step.GetProperty("action").GetString(), step.GetProperty("index").GetInt32()));
        await flock.CruxAsync("apply", Write(1), "--wait");
        Assert.Equal(pids, flock.Pids("/bin/sleep 7402"));

        string Write(int count) =>
            flock.Write(
                "pair.khan",
                $$"""
                run pair1 x{{count}} where name == "node3" {
                  exec "/bin/sh" "-c" "test $0 = 0 && exit 3; exec /bin/sleep 7402" "${instance.index}"
                }
                """
            );
    }

    private static async Task KeepSecretAsync(RunningFlock flock)
    {
        var shell = new OperatorShell(flock, flock.Asked, flock.Flock.Lab.Directory.FullName);
        flock.Write(
            "picky.khan",
            """
            run picky1 {
              exec "/bin/sh" "-c" "test $WORD = old && exec /bin/sleep 7404"
              env WORD = "${secret.word}"
            }
            """
        );
        await shell.RunAsync(
            "echo old | crux secret set picky1 word; crux apply picky.khan --wait; echo new | crux secret set picky1 word"
        );
        await shell.UntilAsync("crux status | grep 'picky1 still runs with its earlier manifest'");

        Assert.Contains(
            "picky1 restarts with its earlier manifest and secrets",
            await shell.RunAsync("crux restart picky1 --wait")
        );
        await flock.CruxAsync("delete", "picky", "--wait");
    }

    private static async Task CrashLateAsync(RunningFlock flock)
    {
        var list = flock.Write("nap.khan", "run nap1");
        await flock.CruxAsync("publish", flock.Write("good.sh", "#!/bin/sh\nexec /bin/sleep 7403\n"), "--as", "nap1_1");
        await flock.CruxAsync("apply", list, "--wait");
        await flock.CruxAsync("publish", flock.Write("late.sh", "#!/bin/sh\nsleep 8\nexit 3\n"), "--as", "nap1_2");
        Assert.Contains("The update to nap1_2 was reverted", await flock.CruxAsync(1, "apply", list, "--wait"));

        Assert.Contains("nap1_2 was reverted, so nap1_1 stays", await flock.CruxAsync("apply", list, "--wait"));
        Assert.Contains("crux update nap1 --to nap1_2", await flock.CruxAsync(1, "update", "nap1"));
        Assert.Equal("nap1_1", Assert.Single(await flock.PsAsync("nap1")).Instance);
        await flock.CruxAsync("delete", "nap", "--wait");
        Assert.Contains("nap1_2 was reverted, so nap1_1 stays", await flock.CruxAsync("apply", list, "--wait"));
        Assert.Equal("nap1_1", Assert.Single(await flock.PsAsync("nap1")).Instance);
        await flock.CruxAsync("update", "nap1", "--to", "nap1_2");
        await flock.UntilAsync(["ps", "nap1"], instances => instances.Contains("nap1_2"));
        await flock.CruxAsync("delete", "nap", "--wait");
    }
}
