namespace Crux.System.Tests.Running;

/// <summary>Each kind of change that leaves instances without a node: it is refused, and then made with <c>--allow-stop</c>.</summary>
internal sealed class GuardedChanges(RunningFlock flock)
{
    private const string Nap = "/bin/sleep 7210",
        Block = "{ exec \"/bin/sleep\" \"7210\" }";

    /// <summary>Needs three nodes, and leaves none of its instances running.</summary>
    public async Task RunAsync()
    {
        await ChangeListAsync();
        await ChangeManifestAsync();
        await ChangeAttributesAsync();
        await ChangeHordeAsync();
        await MoveExclusiveAsync();
    }

    private async Task ChangeListAsync()
    {
        await flock.CruxAsync("apply", Write("x5"), "--wait");
        await flock.CruxAsync("apply", Write("x4"), "--wait");
        Assert.Equal(4, flock.Pids(Nap).Count);

        var typo = Write("x4 where rak == \"r1\"");
        Assert.Contains("needs --allow-stop", await flock.CruxAsync(1, "plan", typo));
        var refusal = await RefuseThenAllowAsync("apply", typo);
        Assert.All(["nap1.0 on node", "nap1.3 on node", "rak == \"r1\"", "Did you mean 'rack'"], part =>
            Assert.Contains(part, refusal)
        );
    }

    private async Task ChangeManifestAsync()
    {
        await flock.CruxAsync("manifest", "set", "nap1", "home=rack-node2");
        await flock.CruxAsync("apply", Write("x2 where rack == manifest.home"), "--wait");
        Assert.Contains(
            "No node has rack 'rack-nod2'",
            await RefuseThenAllowAsync("manifest", "set", "nap1", "home=rack-nod2")
        );
    }

    private async Task ChangeAttributesAsync()
    {
        await flock.CruxAsync("node", "set", "disk=ssd");
        await flock.CruxAsync("apply", Write("x2 where disk == \"ssd\""));
        await WhenNapsServeAsync();
        await RefuseThenAllowAsync("node", "set", "disk=hdd");

        await flock.CruxAsync("node", "set", "disk=ssd");
        await WhenNapsServeAsync();
        await RefuseThenAllowAsync("node", "unset", "disk");
        await flock.CruxAsync("delete", "naps", "--wait");
    }

    private async Task ChangeHordeAsync()
    {
        await flock.CruxAsync("node", "assign", "node2", "pool=web");
        await flock.CruxAsync("horde", "create", "shop", "--nodes", "pool == \"web\"", "--allow", "host-network");
        var list = flock.Write("naps.khan", "run nap1 x2 {\n  exec \"/bin/sleep\" \"7210\"\n  network host\n}");
        await flock.CruxAsync("apply", list, "--horde", "shop", "--wait");
        await RefuseThenAllowAsync("node", "assign", "node2", "--unset", "pool");

        await flock.CruxAsync("node", "assign", "node2", "pool=web");
        await WhenNapsServeAsync();
        Assert.Contains(
            "Did you mean 'pool'",
            await RefuseThenAllowAsync("horde", "set", "shop", "--nodes", "pol == \"web\"")
        );
        await flock.CruxAsync("delete", "naps", "--horde", "shop", "--wait");
    }

    // This has a replacement, so it needs no flag.
    private async Task MoveExclusiveAsync()
    {
        await flock.CruxAsync("node", "assign", "node2", "role=main");
        var list = flock.Write(
            "naps.khan",
            "run nap1 where role == \"main\" {\n  exec \"/bin/sleep\" \"7210\"\n  exclusive\n}"
        );
        await flock.CruxAsync("apply", list, "--wait");
        await flock.CruxAsync("node", "assign", "node3", "role=main");

        await flock.CruxAsync("node", "assign", "node2", "--unset", "role");
        await flock.UntilAsync(["ps", "nap1"], _ => flock.Pids(Nap, on: flock.Nodes[2]).Count == 1);
        Assert.Single(flock.Pids(Nap));
        await flock.CruxAsync("delete", "naps", "--wait");
    }

    // Returns the refusal.
    private async Task<string> RefuseThenAllowAsync(params string[] arguments)
    {
        var pids = flock.Pids(Nap);
        var refusal = await flock.CruxAsync(1, arguments);
        Assert.Contains($"would stop {pids.Count} running instances", refusal);
        Assert.Contains("--allow-stop", refusal);
        Assert.Equal(pids, (await flock.PsAsync()).Where(IsServingNap).Select(it => it.Pid!.Value).Order());

        await flock.CruxAsync([.. arguments, "--allow-stop"]);
        await flock.WhenRunningAsync(Nap, 0);
        return refusal;
    }

    // The flock's one other instance is the exclusive service of the test.
    private Task<List<ShownInstance>> WhenNapsServeAsync() => flock.WhenServingAsync(2 + 1);

    private static bool IsServingNap(ShownInstance instance) =>
        instance is { Name: "nap1" or "shop--nap1", State: "serving" };

    private string Write(string clauses) => flock.Write("naps.khan", $"run nap1 {clauses} {Block}");
}
