namespace Crux.System.Tests.Lab;

/// <summary>Two sealed flocks with different secrets on one switch. Each has a horde 'shop', which knows the other as the peer 'east' or 'west'.</summary>
internal sealed class PeeredFlocks(LabFlock lab, FulcrumHost west, CancellationToken cancellationToken)
    : IAsyncDisposable
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    private int _commands;

    public LabFlock Lab => lab;

    public IReadOnlyList<FulcrumHost> East { get; } = [.. lab.Nodes.SkipLast(1)];

    /// <summary>The only node of the second flock.</summary>
    public FulcrumHost West => west;

    /// <summary>Starts nothing.</summary>
    public static async Task<PeeredFlocks> CreateAsync(int eastNodes, CancellationToken cancellationToken)
    {
        // A small subnet, so that the search for further nodes makes little traffic.
        var lab = await LabFlock.CreateAsync(eastNodes + 1, cancellationToken, prefixLength: 29);
        return new(
            lab,
            new(lab.Lab, lab.Lab.Hosts[^1], await LabFlock.MakeSecretAsync(lab.Lab, "other", cancellationToken)),
            cancellationToken
        );
    }

    /// <summary>The environment of a process in a horde.</summary>
    public static Dictionary<string, string> In(string horde = "shop", string name = "web") =>
        new() { ["CRUX__HORDE"] = horde, ["CRUX__CLIENTNAME"] = name };

    /// <summary>East exports galumph2 to west.</summary>
    public async Task StartAsync()
    {
        await Task.WhenAll(SealAsync(East), SealAsync([west]));
        await CruxAsync(East[0], "horde peer invite west --export galumph2 --horde shop");
        await CruxAsync(west, "horde peer accept east west.invitation --horde shop");
    }

    public async Task<string> CruxAsync(FulcrumHost node, string line, int expected = 0)
    {
        LabProcess crux;
        lock (lab)
            crux = lab.Lab.Start(
                $"crux{++_commands}",
                Programs.CruxCli,
                [
                    "--socket",
                    node.Socket,
                    "--operator-key",
                    Path.ChangeExtension(node.FlockFile, "operator"),
                    "--timeout",
                    "60s",
                    .. line.Split(' '),
                ]
            );
        return await crux.WaitForExitAsync(Limit, cancellationToken) == expected
            ? crux.Out + crux.Error
            : throw new InvalidOperationException($"crux {line}\n{crux.Story}\n{node.Process.Story}");
    }

    public ValueTask DisposeAsync()
    {
        west.Dispose();
        return lab.DisposeAsync();
    }

    private async Task SealAsync(IReadOnlyList<FulcrumHost> nodes)
    {
        foreach (var node in nodes)
            node.Start();
        await lab.WhenWholeAsync(nodes, Limit, cancellationToken);
        await CruxAsync(nodes[0], nodes.Count == 1 ? "flock seal --solo" : $"flock seal --expect {nodes.Count}");
        await CruxAsync(nodes[0], "horde create shop --nodes all");
    }
}
