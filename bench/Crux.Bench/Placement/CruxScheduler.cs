using Crux.System.Tests.Lab;

namespace Crux.Bench.Placement;

/// <summary>Crux with its default settings.</summary>
internal sealed class CruxScheduler(LabFlock flock) : IScheduler
{
    public string[] Flags { get; init; } = [];

    /// <summary>The node that commands are given to.</summary>
    public FulcrumHost Asked { get; set; } = flock.Nodes[0];

    /// <summary>The start of a line for a shell.</summary>
    public string Command =>
        $"'{Programs.CruxCli}' --socket '{flock.Nodes[0].Socket}' --operator-key '{flock.Lab.Directory.In("lab.operator")}'";

    public string ListCommand => $"{Command} ps idle1";

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var node in flock.Nodes)
            node.Start(Flags);
        await flock.WhenWholeAsync(flock.Nodes, PlacementContest.Limit, cancellationToken);
        await CruxAsync(["flock", "seal", "--expect", $"{flock.Nodes.Count}", "--timeout", "60s"], cancellationToken);
        await CruxAsync(["lists"], cancellationToken);
    }

    public async Task ScaleAsync(int count, CancellationToken cancellationToken)
    {
        var list = flock.Lab.Directory.In("bench.khan");
        await File.WriteAllTextAsync(
            list,
            $"run idle1 x{count} {{\n  exec \"/bin/sleep\" \"86400\"\n  cpu 0.02\n  memory 16MiB\n}}\n",
            cancellationToken
        );
        await CruxAsync(["apply", list], cancellationToken);
    }

    /// <summary>Applies a list from the lab's folder, and waits until it serves.</summary>
    public async Task ApplyAsync(string name, string text, CancellationToken cancellationToken)
    {
        var list = flock.Lab.Directory.In($"{name}.khan");
        await File.WriteAllTextAsync(list, text, cancellationToken);
        await CruxAsync(["apply", list, "--wait"], cancellationToken);
    }

    public async Task<LabHost> FindFollowerAsync(CancellationToken cancellationToken)
    {
        var leader = await flock.LeaderAsync(flock.Nodes[0], cancellationToken);
        return flock.Nodes.Last(node => node != leader).Host;
    }

    public async Task CleanAsync()
    {
        foreach (var node in flock.Nodes)
            await node
                .Host.Start("stop-all", Programs.Fulcrum, ["launcher", "--state", node.StateDirectory, "--stop-all"])
                .WaitForExitAsync(PlacementContest.Limit, CancellationToken.None);
    }

    public async Task<string> CruxAsync(string[] arguments, CancellationToken cancellationToken, int expected = 0)
    {
        var crux = flock.Lab.Start(
            "crux",
            Programs.CruxCli,
            ["--socket", Asked.Socket, "--operator-key", flock.Lab.Directory.In("lab.operator"), .. arguments]
        );
        if (await crux.WaitForExitAsync(PlacementContest.Limit, cancellationToken) != expected)
            throw new InvalidOperationException(crux.Story);
        return crux.Out;
    }
}
