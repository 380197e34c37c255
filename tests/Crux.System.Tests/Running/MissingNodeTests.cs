namespace Crux.System.Tests.Running;

/// <summary>What proctor does about the nodes that it expects and does not see.</summary>
public sealed class MissingNodeTests
{
    private const string Web = "/bin/sleep 7301",
        Database = "/bin/sleep 7303";

    private const string Shop = """
        run web1 x10 { exec "/bin/sleep" "7301" }
        run db1 x100% apart node {
          exec "/bin/sleep" "7303"
          volume data
        }
        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Length", "Long")]
    public async Task Nodes_that_boot_late_keep_their_instances_and_a_cut_off_node_is_named_until_it_is_forgotten()
    {
        await using var flock = await RunningFlock.CreateAsync(5);
        await flock.StartAndSealAsync();
        await flock.UntilAsync(["apply", flock.Write("shop.khan", Shop), "--wait"], _ => true);

        await CutPowerAsync(flock);
        await DeleteWithoutOneNodeAsync(flock);
    }

    private static async Task CutPowerAsync(RunningFlock flock)
    {
        var places = PlacesOf(await flock.WhenServingAsync(10 + 5));
        // The keepers boot first, because proctor can't run without most of them.
        var keepers = await WhenKeptAsync(flock);
        var inOrder = flock.Nodes.OrderByDescending(node => keepers.Contains(node.Name)).ToList();
        var early = inOrder[..3];
        var late = inOrder[3..];

        await flock.PowerOffAsync(flock.Nodes);
        Assert.Empty(flock.Pids(Web));
        early.ForEach(RunningFlock.Start);
        flock.Asked = early[0];
        var hold = await flock.WhenHeldAsync();
        Assert.Equal("power-cut", hold.GetProperty("cause").GetString());
        var absent = hold.GetProperty("absent").EnumerateArray().Select(node => node.GetProperty("name").GetString());
        Assert.Equal(late.Select(node => node.Name).Order(), absent);
        Assert.All(early, node => Assert.Equal(2, flock.Pids(Web, node).Count));

        late.ForEach(RunningFlock.Start);
        await flock.UntilAsync(["hold"], output => output.Contains("not on hold", StringComparison.Ordinal));
        Assert.Equal(places, PlacesOf(await flock.WhenServingAsync(10 + 5)));
        Assert.All(flock.Nodes, node => Assert.Equal(2, flock.Pids(Web, node).Count));
    }

    private static async Task DeleteWithoutOneNodeAsync(RunningFlock flock)
    {
        await flock.CruxAsync(
            "apply",
            flock.Write("agents.khan", "run agent1 x5 { exec \"/bin/sleep\" \"7302\" }"),
            "--wait"
        );
        flock.Asked = await flock.Flock.LeaderAsync(flock.Asked, Cancel);
        await WhenKeptAsync(flock);
        // A low index, because the count of db1 shrinks with the flock, and the highest index is then beyond it.
        var database = (await flock.PsAsync("db1")).Where(it => it.Node != flock.Asked.Name).MinBy(it => it.Index)!;
        var cut = flock.Nodes.Single(node => node.Name == database.Node);
        var databases = flock.Pids(Database);
        await cut.Host.SetLinkAsync(false, Cancel);

        // Once within the node's grace, and once after proctor has lost it.
        Assert.Contains(cut.Name, await DeleteInVainAsync(flock, "agents"));
        await flock.WhenServingAsync(10 + 4, notOn: cut);
        Assert.Equal(databases, flock.Pids(Database));
        Assert.Contains($"may still run on {cut.Name}", await DeleteInVainAsync(flock, "shop"));
        Assert.Equal(flock.Pids(Web, cut), flock.Pids(Web));

        Assert.Contains(cut.Name, await flock.CruxAsync("hold"));
        await flock.CruxAsync("node", "forget", cut.Name);
        Assert.DoesNotContain(cut.Name, await flock.CruxAsync("hold"));
    }

    // Returns only standard error, because the table on standard output names nodes anyway.
    private static async Task<string> DeleteInVainAsync(RunningFlock flock, string list)
    {
        var delete = flock.StartCrux("delete", list, "--wait");
        Assert.True(await delete.WaitForExitAsync(RunningFlock.Limit, Cancel) == 1, delete.Story);
        return delete.Error;
    }

    private static async Task<List<string?>> WhenKeptAsync(RunningFlock flock)
    {
        var status = await flock.WhenJsonAsync(["info", "status"], answer =>
            answer.GetProperty("keepers") is var keepers
            && keepers.GetArrayLength() >= 3
            && keepers.EnumerateArray().All(keeper => keeper.GetProperty("role").GetString() != "learner")
        );
        return
        [
            .. status.GetProperty("keepers").EnumerateArray().Select(keeper => keeper.GetProperty("name").GetString()),
        ];
    }

    private static List<string> PlacesOf(List<ShownInstance> instances) =>
        instances.ConvertAll(it => $"{it.Name}.{it.Index} on {it.Node}");
}
