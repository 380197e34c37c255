using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

public sealed class InsideTests
{
    private const string List = """
        run plain1 where name == "node2" {
          exec "/bin/sleep" "7390"
          env PASSWORD = "${secret.db1/password}"
          file "key.pem" from "key.in" mode 0640
          files "etc/conf.d" from "conf.d"
        }
        run box1 where name == "node2" {
          image "./image"
          stop within 100ms
          file "/etc/media/key.pem" from "key.in" mode 0600
          files "/etc/media/conf.d" from "conf.d"
          on change ignore
        }
        """;

    private const string Look = """
        check() {
          crux exec $1 -- sh -ec "cd $2; cat .hidden; sub/run; cat sub/up; cat bytes | md5sum; ls; touch new 2>/dev/null || echo read-only"
        }

        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Length", "Long")]
    public async Task Programs_and_containers_get_folders_modes_shared_secrets_and_terminals()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(2);
        var shell = new OperatorShell(flock, flock.Asked, flock.Flock.Lab.Directory.FullName);
        _ = new TestImage(
            flock.Flock.Lab.Directory.In("image"),
            """{"User":"app","Cmd":["sh","-c","sleep 7390"]}""",
            [
                ["etc/media/conf.d/old"],
            ]
        );
        flock.Write("inside.khan", List);
        flock.Write("key.in", "${secret.db1/password}\n");
        flock.Write("terminal.py", TerminalScript.Text);
        await flock.StartAndSealAsync();

        await RefuseFoldersAsync(shell);
        Assert.Contains(
            "crux secret allow db1 --service",
            OneLine(await shell.RunAsync("crux apply inside.khan", expected: 5))
        );
        await shell.RunAsync(
            "echo pear | crux secret set db1 password; crux secret allow db1 --service plain1,box1; crux apply inside.khan --wait"
        );
        await CopyFoldersAsync(shell);
        var id = Convert.ToHexStringLower(
            (await flock.Nodes[0].InsistAsync(node => node.StatusAsync(), Cancel)).Node.NodeId.Span
        );
        await shell.RunAsync(
            $"python3 terminal.py plain1; python3 terminal.py box1 --host {flock.Nodes[0].Host.Address} --node-id {id}"
        );
        await flock.WhenRunningAsync("sleep 7391", 0);
        Assert.Contains("needs a terminal", await shell.RunAsync("echo | crux exec -it plain1 -- sh", expected: 2));
        Assert.StartsWith(
            "/dev/pts/",
            await shell.RunAsync("crux exec -t box1 -- busybox tty"),
            StringComparison.Ordinal
        );
        await ShareSecretAsync(shell);
    }

    private static string OneLine(string text) =>
        string.Join(' ', text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries));

    private static async Task RefuseFoldersAsync(OperatorShell shell)
    {
        await shell.RunAsync(
            """
            mkdir -p conf.d/sub; cd conf.d
            echo '${kept}' >.hidden; head -c 100000 /dev/urandom >bytes; ln -s ../.hidden sub/up
            printf '#!/bin/sh\necho one\n' >sub/run; chmod +x sub/run
            """
        );
        (string Make, string Error)[] mistakes =
        [
            ("ln -s ../inside.khan", "may lead out"),
            ("mkfifo", "is a pipe"),
            ("truncate -s 100G", "larger than 256 KiB"),
        ];
        foreach (var (make, error) in mistakes)
            Assert.Contains(
                error,
                await shell.RunAsync(
                    $"trap 'rm conf.d/bad' EXIT; {make} conf.d/bad; crux plan inside.khan",
                    expected: 1
                )
            );
    }

    private static async Task CopyFoldersAsync(OperatorShell shell)
    {
        const string Both = $"{Look}check plain1 etc/conf.d; check box1 /etc/media/conf.d";
        var expected =
            $"${{kept}}\none\n${{kept}}\n{await shell.RunAsync("md5sum <conf.d/bytes")}bytes\nsub\nread-only\n";
        Assert.Equal(expected + expected, await shell.RunAsync(Both));
        Assert.Equal(
            "640\npear\n600 70 71\npear\n",
            await shell.RunAsync(
                """
                crux exec plain1 -- sh -c 'stat -Lc %a key.pem; cat key.pem'
                crux exec box1 -- sh -c 'cd /etc/media; stat -Lc "%a %u %g" key.pem; cat key.pem'
                """
            )
        );

        Assert.Contains("is unchanged", await shell.RunAsync("touch conf.d/bytes; crux apply inside.khan"));
        Assert.Matches(
            @"\+ *# /etc/media/conf.d/sub/run is",
            await shell.RunAsync("sed -i s/one/two/ conf.d/sub/run; crux plan inside.khan")
        );
        await shell.RunAsync("crux apply inside.khan --wait");
        Assert.Equal((expected + expected).Replace("one", "two", StringComparison.Ordinal), await shell.RunAsync(Both));
    }

    private static async Task ShareSecretAsync(OperatorShell shell)
    {
        const string Password = "crux exec plain1 -- printenv PASSWORD";
        await shell.RunAsync("echo plum | crux secret set db1 password");
        await shell.UntilAsync($"{Password} | grep plum && crux exec box1 -- busybox grep plum /etc/media/key.pem");
        await shell.RunAsync("crux update status plain1 --wait");
        Assert.Contains("may read the secrets: plain1, box1", await shell.RunAsync("crux manifest get db1"));

        const string Withdraw = "crux secret allow db1 --service plain1 --remove";
        Assert.Contains("plain1 still reads", OneLine(await shell.RunAsync(Withdraw, expected: 5)));
        Assert.Contains("no new instance", OneLine(await shell.RunAsync($"{Withdraw} --force")));
        Assert.Equal("plum\n", await shell.RunAsync(Password));

        // The node still has the manifest that allowed it, so only the leader can refuse.
        await shell.RunAsync("crux restart plain1");
        await shell.UntilAsync("crux why plain1 --json | grep 'may not read the secrets of db1'");
        Assert.Equal("plum\n", await shell.RunAsync(Password));
        await shell.RunAsync("crux delete inside --wait; crux secret allow db1 --service box1 --remove");
    }
}
