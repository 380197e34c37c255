using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>What an operator does with a flock. Each test is a long story, because starting a flock costs more than any step.</summary>
[Trait("Length", "Long")]
public sealed class OperatorPathTests
{
    private const string Hello = "#!/bin/sh\nprintf 'got %s\\n' \"$@\" \"$TEXT\"\nexec /bin/sleep 7001\n";

    private const string Shop = """
        run galumph2 x2 apart node
        run hello1 x3 after galumph2 {
          args "$(touch pwned); *" "${port.http}"
          port http
          env TEXT = "`id` $HOME 'a b'"
        }
        run idle1 { exec "/bin/sleep" "7002" }
        """;

    [Fact]
    public async Task An_operator_publishes_applies_inspects_changes_and_deletes()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        var shop = flock.Write("shop.khan", "\uFEFF" + Shop.ReplaceLineEndings("\r\n"));
        await flock.UntilAsync(["lists"], _ => true);
        Assert.Contains("Nothing is published as 'galumph2'", await flock.CruxAsync(1, "apply", shop));
        await flock.CruxAsync("publish", Programs.Galumph("2_3"), "--as", "galumph2_3");
        await flock.CruxAsync("publish", flock.Write("hello.sh", Hello), "--as", "hello1_1");
        Assert.Contains("6 to start", await flock.CruxAsync("plan", shop));
        Assert.Contains("6 of 6 serving", await flock.CruxAsync("apply", shop, "--wait"));

        await InspectAsync(flock, shop);
        await MoveAsync(flock);
        await FailAsync(flock);

        await flock.CruxAsync(
            "apply",
            flock.Write("shop.khan", Shop[..Shop.IndexOf("run idle1", StringComparison.Ordinal)]),
            "--wait"
        );
        Assert.Equal((0, 3), (flock.Pids("/bin/sleep 7002").Count, flock.Pids("/bin/sleep 7001").Count));
        Assert.Contains("has no 'run' statement", await flock.CruxAsync(1, "apply", flock.Write("shop.khan", "")));
        await flock.CruxAsync("delete", "shop", "--wait");
        Assert.Empty(flock.Pids("/bin/sleep"));
        Assert.Contains("got `id`", await flock.CruxAsync("logs", "hello1"));
    }

    [Fact]
    public async Task A_node_runs_its_own_list_with_no_seal_and_no_network()
    {
        await using var flock = await RunningFlock.CreateAsync(1);
        var node = flock.Nodes[0];
        await node.Host.SetLinkAsync(false, TestContext.Current.CancellationToken);
        var refused = node.Start(
            "--address",
            "127.0.0.1",
            "--list",
            flock.Write("node.khan", "run idle1 { exce \"/bin/sleep\" }")
        );
        Assert.Equal(3, await refused.WaitForExitAsync(RunningFlock.Limit, TestContext.Current.CancellationToken));
        Assert.Contains("Did you mean 'exec'?", refused.Error);

        node.Start(
            "--address",
            "127.0.0.1",
            "--list",
            flock.Write("node.khan", "run idle1 x2 { exec \"/bin/sleep\" \"7003\" }")
        );
        await flock.UntilAsync(["ps"], output => output.Split("serving").Length == 3);
        Assert.Equal(flock.Pids("/bin/sleep 7003"), (await flock.PsAsync()).Select(it => it.Pid!.Value).Order());
    }

    private static async Task InspectAsync(RunningFlock flock, string shop)
    {
        var instances = await flock.PsAsync();
        var hellos = instances.FindAll(it =>
            it is { Name: "hello1", Instance: "hello1_1", State: "serving", Restarts: 0 }
        );
        Assert.Equal(["node1", "node2", "node3"], hellos.Select(it => it.Node).Order());
        Assert.Equal(flock.Pids("/bin/sleep 7001"), hellos.Select(it => it.Pid!.Value).Order());

        Assert.Contains("is unchanged", await flock.CruxAsync("apply", shop, "--wait"));
        Assert.Contains("Nothing would change", await flock.CruxAsync("plan", shop));
        Assert.Equal(instances.Select(it => it.Pid), (await flock.PsAsync()).Select(it => it.Pid));

        flock.Asked = flock.Nodes[2];
        var logs = await flock.CruxAsync("logs", "hello1");
        Assert.All(hellos, it => Assert.Contains($"{it.Node} | got $(touch pwned); *\n", logs));
        Assert.All(hellos, it => Assert.Contains($"{it.Node} | got {it.Ports["http"]}\n", logs));
        Assert.Contains("| got `id` $HOME 'a b'\n", logs);
        Assert.StartsWith("hello1.2 ", await flock.CruxAsync("logs", "hello1.2"));
        Assert.Contains("No instance of 'hello1.700' is known", await flock.CruxAsync(5, "logs", "hello1.700"));
        await flock.UntilAsync(["services"], output =>
            output.Split("hello1_1").Length == 4 && output.Split("galumph2_3").Length == 3
        );
        await flock.UntilAsync(["health"], output => output.Contains("idle1"));
        Assert.Matches(
            @"(?s)info +done.*pastiche +done.*picket +done.*dean +done.*lists +(done|idle)",
            await flock.CruxAsync("boot")
        );
        Assert.Matches("shop +[0-9]+ +root +galumph2_3, hello1_1, idle1_0", await flock.CruxAsync("lists"));
        Assert.Contains("move    hello1.", await flock.CruxAsync("whatif", "lose", "rack", "rack-node2"));
        Assert.Contains(
            "already runs 'idle1'",
            await flock.CruxAsync(5, "apply", flock.Write("other.khan", "run idle1 { exec \"/bin/true\" }"))
        );
    }

    private static async Task MoveAsync(RunningFlock flock)
    {
        var before = flock.Pids("/bin/sleep 7001");
        var follower = flock.StartCrux("logs", "hello1", "--follow", "--tail", "1");
        Task FollowerShowsAsync(int instances) =>
            Eventually.HoldsAsync(
                RunningFlock.Limit,
                () => follower.Out.Split("got `id`").Length > instances ? null : follower.Story,
                TestContext.Current.CancellationToken
            );
        await FollowerShowsAsync(3);
        await flock.CruxAsync("restart", "hello1", "--wait");
        Assert.Equal(3, flock.Pids("/bin/sleep 7001").Except(before).Count());
        await FollowerShowsAsync(6);
        follower.Signal(LabSignal.Interrupt);
        Assert.Equal(0, await follower.WaitForExitAsync(RunningFlock.Limit, TestContext.Current.CancellationToken));

        await flock.CruxAsync("node", "drain", "node1", "--wait");
        Assert.Empty(flock.Pids("/bin/sleep", flock.Nodes[0]));
        await flock.WhenServingAsync(6, notOn: flock.Nodes[0]);
        await flock.CruxAsync("node", "undrain", "node1");
        await flock.CruxAsync("rebalance", "--wait");
        Assert.All(flock.Nodes, node => Assert.Single(flock.Pids("/bin/sleep 7001", node)));
    }

    private static async Task FailAsync(RunningFlock flock)
    {
        var crashed = await flock.CruxAsync(
            1,
            "run",
            flock.Write("crash.sh", "#!/bin/sh\necho \"no $1\" >&2\nexit 3\n"),
            "--as",
            "crash_1",
            "--",
            "database"
        );
        Assert.Contains("exit code 3", crashed);
        Assert.Contains("| no database", crashed);
        await flock.CruxAsync("delete", "crash");

        var big = flock.Write(
            "big.khan",
            "run big1 where name != \"node1\" {\n  exec \"/bin/true\"\n  memory 900TiB\n}"
        );
        Assert.Contains("not enough free memory (2 nodes)", await flock.CruxAsync(1, "apply", big, "--wait"));
        Assert.Matches(
            "(?s)1 +2 +where name != \"node1\".*2 +0 +not enough free memory",
            await flock.CruxAsync("why", "big1")
        );

        // What a stolen node could write: a well-formed list whose key and signature are made up.
        const string Source = "run big1 { exec \"/bin/sleep\" \"7666\" }";
        await flock.CruxAsync(
            "info",
            "put",
            "--force",
            "crux/placement/lists/big",
            $"\x01\x01k{new string('s', 64)}\x08\x01\x12\u0003big\u001a{(char)Source.Length}{Source}"
        );
        await flock.UntilAsync(["why", "big1"], output =>
            output.Contains("refused by the node: The list 'big' is refused: it has no valid signature")
        );
        Assert.Empty(flock.Pids("/bin/sleep 7666"));
        await flock.CruxAsync("delete", "big");
    }
}
