using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>What Docker has no answer for: other nodes, hordes, roles, and the death of each process on the way.</summary>
public sealed class OneOffTests
{
    private const string List = """
        run db1 where name == "node2" {
          image "./image"
          network private
          init off
          args "sh" "-c" "echo db says $PASSWORD; echo kept >/data/file; sleep 7380"
          env PASSWORD = "${secret.password}"
          volume data at "/data"
          stop within 200ms
        }
        run crashing1 where name == "node2" {
          exec "/bin/sh" "-c" "echo crashing says so; exit 1"
          volume data
          env DATA = "${volume.data}"
        }
        run idle1 x0 where name == "node2" {
          exec "/bin/sleep" "7380"
          env PASSWORD = "${secret.password}"
        }
        once job1 {
          exec "/bin/echo" "job says done"
        }
        """;

    [Fact]
    [Trait("Length", "Long")]
    public async Task One_off_commands_copies_and_the_views_of_a_list_work_from_another_node_and_leave_nothing()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(2);
        var shell = new OperatorShell(flock, flock.Asked, flock.Flock.Lab.Directory.FullName);
        _ = new TestImage(
            flock.Flock.Lab.Directory.In("image"),
            """{"User":"app"}""",
            [
                ["tmp/"],
            ]
        );
        flock.Write("shop.khan", List);
        await flock.StartAndSealAsync();
        await shell.RunAsync(
            "echo pear | crux secret set db1 password; echo plum | crux secret set idle1 password; crux apply shop.khan"
        );
        await shell.UntilAsync("[ $(crux logs shop | grep -o '[a-z]* says' | sort -u | wc -l) = 3 ]");

        await ShowListAsync(shell);
        await RunInEachStateAsync(shell);
        flock.Write("terminal.py", TerminalScript.Text);
        await shell.RunAsync("python3 terminal.py --fresh db1; python3 terminal.py --fresh idle1");
        await WhenRunningAsync(shell, "sleep 7391", 0);
        await EndWithEachProcessAsync(flock, shell);
        await CopyAsync(shell);
        await ObeyRolesAsync(flock, shell);
    }

    // Also in a private network, where the flock's own search does not look.
    private static Task<string> WhenRunningAsync(OperatorShell shell, string command, int count) =>
        shell.UntilAsync($"[ $(pgrep -fcx '{command}') = {count} ]");

    private static async Task ShowListAsync(OperatorShell shell)
    {
        Assert.Contains("db1.0 node2 | db says pear", await shell.RunAsync("crux logs ./shop.khan"));
        foreach (var name in new[] { "shop", "shop.khan", "--list shop" })
            Assert.Matches("(?s)crashing1.*db1", await shell.RunAsync($"crux ps {name}"));
    }

    private static async Task RunInEachStateAsync(OperatorShell shell)
    {
        await shell.RunAsync("crux run --rm crashing1 -- sh -c 'echo mended >$DATA/file'");
        Assert.Equal("mended\n", await shell.RunAsync("crux run --rm crashing1 -- sh -c 'cat $DATA/file' 2>/dev/null"));
        Assert.Equal("plum\n", await shell.RunAsync("crux exec --fresh idle1 -- printenv PASSWORD 2>/dev/null"));
        await shell.RunAsync("crux exec --fresh job1 -- sh -c 'exit 9'", expected: 9);

        await shell.RunAsync("crux scale db1 0 --wait");
        Assert.Equal(
            "pear\nkept\n",
            await shell.RunAsync("crux exec --fresh db1 -- sh -c 'echo $PASSWORD; cat /data/file' 2>/dev/null")
        );
        // The service starts although a one-off command has its volume.
        shell.Start(
            "exec crux exec --fresh db1 -- sh -c 'echo here >/data/mark; until [ -e /data/end ]; do sleep 0.1; done'"
        );
        await shell.UntilAsync("crux exec --fresh db1 -- sh -c 'cat /data/mark'");
        await shell.RunAsync("crux scale db1 1 --wait; crux exec db1 -- sh -c 'touch /data/end'");
    }

    private static async Task EndWithEachProcessAsync(RunningFlock flock, OperatorShell shell)
    {
        var node = flock.Nodes[1];
        Action<LabProcess>[] ends =
        [
            crux => crux.Signal(LabSignal.Interrupt),
            crux => crux.Signal(LabSignal.Kill),
            _ => shell.Start($"kill -KILL {Assert.Single(flock.Pids(Programs.LauncherOf(node.Program), node))}"),
            _ => node.Process.Signal(LabSignal.Kill),
        ];
        foreach (var end in ends)
        {
            await shell.UntilAsync("crux exec --fresh db1 -- sh -c true");
            var crux = shell.Start("exec crux --timeout 60s exec --fresh db1 -- busybox sleep 7381");
            await WhenRunningAsync(shell, "busybox sleep 7381", 1);
            end(crux);
            await WhenRunningAsync(shell, "busybox sleep 7381", 0);
            await shell.UntilAsync($"! ls {node.StateDirectory}/launcher/instances | grep one-off");
        }
        node.Start();
        await shell.UntilAsync("crux exec db1 -- sh -c true");
    }

    private static async Task CopyAsync(OperatorShell shell)
    {
        await shell.RunAsync(
            """
            head -c 20000000 /dev/urandom >large
            crux cp -a large db1:/data; crux cp db1:/data/large again; cmp large again
            crux exec db1 -- sh -c 'echo mine >>/data/large; ln -s /etc/shadow /data/door'
            """
        );
        Assert.Contains("There is no file", await shell.RunAsync("crux cp -L db1:/data/door .", expected: 1));
        Assert.Contains("is a mount", await shell.RunAsync("crux cp large db1:/etc/hosts", expected: 1));
        Assert.Contains(
            "cut short",
            await shell.RunAsync("tar -c large | head -c 9000000 | crux cp - db1:/data", expected: 1)
        );
        Assert.Equal(
            "mine\n",
            await shell.RunAsync("crux exec db1 -- sh -c 'tail -c 5 /data/large; ls -A /data | grep crux || true'")
        );
    }

    private static async Task ObeyRolesAsync(RunningFlock flock, OperatorShell shell)
    {
        flock.Write("own.khan", "run idle1 x0 {\n exec \"/bin/sleep\" \"7380\"\n env WORD = \"${secret.word}\"\n}");
        await shell.RunAsync(
            """
            crux horde create blog --nodes all
            for name in vera dora; do crux operator key $name --out .; done
            crux operator add vera --role view --key vera.operator.pub
            crux horde operator add dora --role deploy --key dora.operator.pub --horde blog
            echo fig | crux secret set idle1 word --horde blog; crux apply own.khan --horde blog --wait
            """
        );
        const string Logs = "crux logs db1 --grep says";
        Assert.Contains("db says pear", await shell.RunAsync(Logs));
        Assert.Contains("db says [secret]", await shell.RunAsync($"{Logs} --operator-key vera.operator"));
        const string Dora = "--operator-key dora.operator";
        Assert.Equal(
            "fig\n",
            await shell.RunAsync($"crux exec --fresh {Dora} --horde blog idle1 -- printenv WORD 2>/dev/null")
        );
        foreach (var key in new[] { Dora, "--operator-key vera.operator" })
        {
            foreach (
                var command in new[] { "exec --fresh db1 -- sh -c true", "cp db1:/data/file .", "cp large db1:/tmp" }
            )
                Assert.Contains("refuses the command", await shell.RunAsync($"crux {key} {command}", expected: 5));
        }

        var audit = await shell.RunAsync("crux audit; crux audit --horde blog");
        Assert.Matches(
            @"(?s)exec --fresh idle1\.0.*cp to db1\.0.*cp from db1\.0.*dora +exec --fresh blog--idle1\.0",
            audit
        );
    }
}
