using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

[Trait("Length", "Long")]
public sealed class ShopSampleTests
{
    [Fact]
    public async Task The_shop_runs_by_its_readme_and_can_be_entered_reloaded_guarded_and_removed()
    {
        Assert.SkipUnless(
            OperatorShell.IsMachinesRoot,
            "PostgreSQL refuses to run as root, so instances need uids of their own."
        );
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        await flock.UntilAsync(["lists"], _ => true);
        var folder = Path.Combine(Programs.Root, "samples", "shop");
        Assert.InRange(File.ReadAllLines(Path.Combine(folder, "shop.khan")).Length, 1, 49);
        var steps = string.Concat(
            File.ReadAllText(Path.Combine(folder, "README.md"))
                .Split("```sh\n")
                .Skip(1)
                .Select(block => block.Split("```")[0])
        );
        var output = await new OperatorShell(flock, flock.Asked, folder).RunAsync(
            steps + "echo $password >$LAB/password"
        );
        Assert.Equal(2, output.Split('\n').Count(line => line == """[{"id": 1, "item": "teapot"}]"""));

        var instances = await flock.PsAsync();
        var home = instances.Single(it => it.Name == "db1").Node;
        var shell = new OperatorShell(flock, flock.Nodes.First(node => node.Name != home), folder);
        Assert.Matches(
            @"(?s)teapot.*backup1 +0 2 \* \* \* Europe/Berlin +\S+ +succeeded +\d.*schema1 +once",
            await shell.RunAsync("grep teapot $LAB/*/launcher/volumes/backup1.0/dumps/*; crux jobs")
        );
        await shell.RunAsync(
            "head -c 3M /dev/urandom >$LAB/bytes; crux exec -i db1 -- cat <$LAB/bytes | cmp - $LAB/bytes"
        );
        Assert.Equal(
            "db1_0 @a\n",
            await shell.RunAsync("crux exec db1.0 -- sh -c 'echo $(whoami) $0 >&2; exit 9' @a", expected: 9)
        );
        Assert.Matches($"{home} +root +exec db1.0.\\S+ \"cat\"", await shell.RunAsync("crux audit"));
        await shell.RunAsync("cd $LAB; crux operator add val --role view");
        var id = Convert.ToHexStringLower(
            (await flock.Asked.InsistAsync(node => node.StatusAsync(), TestContext.Current.CancellationToken))
                .Node
                .NodeId
                .Span
        );
        var viewed = await shell.UntilAsync(
            $"crux audit --host {flock.Asked.Host.Address} --node-id {id} --operator-key $LAB/val.operator"
        );
        Assert.Matches(@"root \(not checked\) +exec db1.0.\S+ \(arguments hidden", viewed);
        Assert.DoesNotContain("whoami", viewed);

        await shell.RunAsync("crux manifest set front1 title=Sale");
        await shell.UntilAsync("curl -fsS http://127.0.0.1:8080/health | grep Sale");
        Assert.Equal(
            instances.Where(it => it.Name == "front1").Select(it => it.Pid),
            (await flock.PsAsync("front1")).Select(it => it.Pid)
        );

        const string Psql = "PGPASSWORD=$(cat $LAB/password) psql -X -h 127.0.0.1 -p 6432 postgres shop -tc";
        shell.Start("exec crux connect db1 --listen 127.0.0.1:6432 --timeout 60s");
        var open = shell.Start($"until {Psql} 'select 1'; do sleep 0.2; done; {Psql} 'select pg_sleep(600)'");
        await shell.UntilAsync($"{Psql} 'select wait_event from pg_stat_activity' | grep PgSleep");
        await shell.RunAsync("crux trust allow shop1 db1");
        Assert.Equal(2, await open.WaitForExitAsync(RunningFlock.Limit, TestContext.Current.CancellationToken));
        Assert.Contains(
            "don't let crux-connect connect to db1_0",
            await shell.RunAsync("curl -fsS http://127.0.0.1:8080/orders; crux connect db1", expected: 5)
        );

        Assert.Contains("An instance uses", await shell.RunAsync("crux volume rm db1.0.data", expected: 5));
        Assert.Contains("can't move: db1.0.data", await shell.RunAsync($"crux node drain {home}"));
        Assert.DoesNotContain(
            "db1",
            await shell.RunAsync(
                "crux delete shop --wait >/dev/null; crux volume rm db1.0.data >/dev/null; crux volume ls"
            )
        );
        Assert.Contains("fast shutdown request", await shell.RunAsync("crux logs db1"));
        Assert.Equal("", await shell.RunAsync("grep -rlsFf $LAB/password --exclude password $LAB || true"));
    }
}
