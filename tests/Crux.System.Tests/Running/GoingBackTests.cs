using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>The way back from a container whose new image converts its files, and from an operator's signature.</summary>
public sealed class GoingBackTests
{
    private const string List = """
        run db1 {
          image "./db-1"
          volume data at "/data"
          init on
          watch 1s
        }
        once migrate1 after db1 {
          exec "/bin/true"
        }
        """;

    private const string Format = "cat node1.state/launcher/volumes/db1.0/data/format";

    [Fact]
    public async Task The_old_image_gets_converted_files_only_when_told_and_a_restore_runs_the_later_job_again()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(1);
        var lab = flock.Flock.Lab.Directory;
        var shell = new OperatorShell(flock, flock.Nodes[0], lab.FullName);
        flock.Nodes[0].Start();
        Build(1, "[ -e /data/format ] || echo 1 >/data/format; exec busybox sleep 7461");
        Build(2, "busybox chmod 700 /data; exit 3");
        Build(3, "echo 3 >/data/format; exit 3");
        flock.Write("shop.khan", List);
        await shell.UntilAsync("crux flock seal --solo");
        await flock.UntilAsync(["lists"], _ => true);
        await shell.RunAsync("crux backup target set $PWD/bucket; crux apply shop.khan --wait");
        await shell.RunAsync("crux volume snapshot db1.0; crux job run migrate1 --wait");

        Assert.Matches(@"was\s+reverted", await shell.RunAsync(Deploy(2), expected: 1));
        Assert.Matches(@"(?s)is\s+halted.*--older-image", await shell.RunAsync(Deploy(3), expected: 1));
        Assert.Matches(@"is\s+halted", await shell.RunAsync("crux check", expected: 1));
        foreach (var wayBack in (string[])["crux update revert db1", "crux rollback shop", Deploy(1)])
            Assert.Contains("--older-image", await shell.RunAsync(wayBack, expected: 1));
        Assert.Equal("3\n", await shell.RunAsync(Format));

        await shell.RunAsync("crux scale db1 0 --wait");
        Assert.Matches(
            @"migrate1\s+has\s+finished\s+after",
            await shell.RunAsync("crux volume restore db1.0 --overwrite")
        );
        Assert.Matches(@"start +migrate1\.0", await shell.RunAsync("crux plan shop.khan --older-image"));
        await shell.RunAsync("crux apply shop.khan --older-image --wait");
        Assert.Equal("1\n", await shell.RunAsync(Format));
        Assert.Contains("restored data", await shell.RunAsync("crux jobs migrate1"));

        void Build(int version, string script) =>
            _ = new TestImage(lab.In($"db-{version}"), $$"""{"Cmd":["/bin/sh","-c","{{script}}"]}""", []);

        static string Deploy(int version) =>
            $"sed -i 's/db-[0-9]/db-{version}/' shop.khan; crux apply shop.khan --wait";
    }

    [Fact]
    public async Task The_job_of_a_removed_operator_runs_after_a_take_over_and_its_service_keeps_its_process()
    {
        const string Night = "run nap1 { exec \"/bin/sleep\" \"7462\" }\nonce chore1 { exec \"/bin/true\" }\n";
        const string Pid = "pgrep -f '^/bin/sleep 7462'";
        await using var flock = await RunningFlock.CreateAsync(1);
        var shell = new OperatorShell(flock, flock.Nodes[0], flock.Flock.Lab.Directory.FullName);
        flock.Nodes[0].Start();
        flock.Write("night.khan", Night);
        await shell.UntilAsync("crux flock seal --solo");
        await flock.UntilAsync(["lists"], _ => true);
        await shell.RunAsync(
            """
            crux operator add night --role operate; crux operator add day --role operate
            crux apply night.khan --wait --operator-key night.operator
            """
        );
        var pid = await shell.RunAsync(Pid);

        Assert.Matches(@"signed:\s+night\.", await shell.RunAsync("crux operator remove night"));
        await shell.UntilAsync("! crux check >said 2>&1 && grep -q 'No present operator' said");
        await shell.RunAsync("crux apply night.khan --wait --operator-key day.operator");
        await shell.RunAsync("crux operator remove day --take-over; crux job run chore1 --wait");

        Assert.DoesNotContain("No present operator", await shell.RunAsync("crux check || true"));
        Assert.Equal(pid, await shell.RunAsync(Pid));
    }
}
