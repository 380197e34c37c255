using System.Text.Json;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>Updates of a gRPC service under calls that are not safe to repeat, on real daemons.</summary>
public sealed class UpdateTests
{
    private const string Shop = """
        run galumph2 x3 apart node {
          args "serve" "--name" "${node.name}" "--broken" "galumph2_4"
          update canary 1, all
        }
        """;

    private const string Edge = """
        run edge1 x(manifest.copies) {
          port http = 8080
          env MODE = "${manifest.mode}"
          env PASSWORD = "${secret.password}"
          follow
          watch 1s
        }
        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Services_are_updated_and_reverted_under_load()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        await flock.UntilAsync(["lists"], _ => true);
        await PublishAsync(flock, "galumph2_1");
        await flock.CruxAsync("apply", flock.Write("shop.khan", Shop), "--wait");
        var leader = await flock.Flock.LeaderAsync(flock.Nodes[0], Cancel);
        flock.Asked = flock.Nodes.First(node => node != leader);
        await Task.WhenAll(UpdateGalumphAsync(flock), ConfigureAndFollowAsync(flock));

        // The next leader carries an update on.
        await flock.CruxAsync("update", "galumph2", "--to", "galumph2_1");
        await flock.CruxAsync("update", "pause", "galumph2");
        leader.Process.Signal(LabSignal.Terminate);
        await leader.Process.WaitForExitAsync(RunningFlock.Limit, Cancel);
        RunningFlock.Start(leader);
        await flock.UntilAsync(["update", "status"], output => output.Contains("paused"));
        await flock.CruxAsync("update", "resume", "galumph2");
        Assert.Contains("3 of 3 serve galumph2_1", await flock.CruxAsync("update", "promote", "galumph2", "--wait"));
        Assert.Matches(
            "(?s)galumph2_2 -> galumph2_1 +done.*galumph2_4 +reverted.*galumph2_3 +reverted.*galumph2_2 +done",
            await flock.CruxAsync("update", "history", "galumph2")
        );
    }

    private static Task<string> PublishAsync(RunningFlock flock, string instance) =>
        flock.CruxAsync("publish", Path.GetDirectoryName(Programs.Load)!, "--as", instance);

    private static async Task UpdateGalumphAsync(RunningFlock flock)
    {
        // On the canary's node, where it would be both the newest and the nearest.
        var caller = new LoadCaller(flock.Nodes[0], "galumph2", "register");
        Assert.Contains(
            "choose one of galumph2_1",
            await flock.CruxAsync(1, "update", "galumph2", "--to", "galumph2_2")
        );
        await PublishAsync(flock, "galumph2_2");
        await flock.CruxAsync("update", "galumph2");
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            () => caller.Report.ServedBy.ContainsKey("galumph2_2@node1") ? null : $"{caller.Report}",
            Cancel
        );
        var before = caller.Report;
        await caller.CallsAsync(1_000, Cancel);
        var after = caller.Report;
        Assert.InRange(
            (after.ServedBy["galumph2_2@node1"] - before.ServedBy["galumph2_2@node1"])
                / (double)(after.Calls - before.Calls),
            0.17,
            0.33
        );
        Assert.Contains(
            "\"ladder\":{\"held\":3,\"started\":1,\"serving\":1,\"preferred\":0,",
            await flock.CruxAsync("update", "status", "galumph2", "--json")
        );
        Assert.Matches("old gone +█+ 3/3", await flock.CruxAsync("update", "promote", "galumph2", "--wait"));
        var pids = (await flock.PsAsync("galumph2")).ConvertAll(it => it.Pid);

        await flock.CruxAsync(
            "publish",
            flock.Write("crash.sh", "#!/bin/sh\necho no database\nexit 3\n"),
            "--as",
            "galumph2_3"
        );
        Assert.Matches(
            @"(?s)\| no database.*was reverted: galumph2.0 on node1 does not stay up: exit code 3",
            await flock.CruxAsync(1, "update", "galumph2", "--wait")
        );
        Assert.True(await caller.StopAsync(Cancel) is { Failed: 0, Indeterminate: 0 }, $"{caller.Report}");

        caller = new LoadCaller(flock.Nodes[1], "galumph2");
        await PublishAsync(flock, "galumph2_4");
        var answer = JsonElement
            .Parse((await flock.CruxAsync(1, "update", "galumph2", "--wait", "--json")).Split('\n')[0])
            .GetProperty("updates")[0];
        Assert.Contains("calls with an error", answer.GetProperty("reason").GetString());
        Assert.Contains("the table is missing", answer.GetProperty("lastOutput").GetString());
        Assert.All((await caller.StopAsync(Cancel)).Problems, problem => Assert.Contains("broken build", problem));
        Assert.Contains(
            "not enough free memory",
            await flock.CruxAsync(1, "apply", flock.Write("shop.khan", "run galumph2 x3 { memory 900TiB }"), "--wait")
        );
        await flock.CruxAsync(
            "apply",
            flock.Write("shop.khan", Shop.Replace("run galumph2", "run galumph2_2")),
            "--wait"
        );
        Assert.Equal(pids, (await flock.PsAsync("galumph2")).Select(it => it.Pid));
    }

    private static async Task ConfigureAndFollowAsync(RunningFlock flock)
    {
        const string Password = "correct horse";
        string Environment() => File.ReadAllText($"/proc/{flock.Pids("/bin/sleep 7010").Single()}/environ");
        var (script, list) = (
            flock.Write("edge.sh", "#!/bin/sh\nexec /bin/sleep 7010\n"),
            flock.Write("edge.khan", Edge)
        );
        await flock.CruxAsync("publish", script, "--as", "edge1_1");
        await flock.CruxAsync("manifest", "set", "edge1", "copies=1", "mode=blue");
        Assert.Contains("crux secret set edge1 password", await flock.CruxAsync(5, "plan", list));
        await flock.CruxAsync("secret", "set", "edge1", "password", "--file", flock.Write("password", Password));
        await flock.CruxAsync("apply", list, "--wait");
        await flock.CruxAsync("manifest", "set", "edge1", "mode=green");
        Assert.Contains("had to stop first", await flock.CruxAsync("update", "status", "edge1", "--wait"));
        Assert.Contains("MODE=green\0", Environment());
        await flock.CruxAsync("publish", script, "--as", "edge1_2");
        Assert.Contains("1 of 1 serve edge1_2", await flock.CruxAsync("update", "status", "edge1", "--wait"));
        Assert.Contains("1 of 1 serve edge1_1", await flock.CruxAsync("update", "revert", "edge1", "--wait"));
        Assert.Contains($"PASSWORD={Password}\0", Environment());
        var shares = flock.Nodes.Select(node =>
            File.ReadAllText(
                Directory
                    .GetFiles(Path.Combine(node.StateDirectory, "flock"), "share", SearchOption.AllDirectories)
                    .Single()
            )
        );
        Assert.DoesNotContain(
            Password,
            string.Concat([
                .. shares,
                .. flock.Nodes.Select(node => node.Process.Out),
                await flock.CruxAsync("why", "edge1", "--json"),
                await flock.CruxAsync("plan", list),
            ])
        );
    }
}
