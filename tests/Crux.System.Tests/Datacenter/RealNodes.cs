using System.Text.Json;
using Crux.Hollow.Site;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Datacenter;

/// <summary>A site's leader and its three keepers, each a process with all of fulcrum's systems. They run no instances.</summary>
/// <param name="flags">For each node, besides the usual ones.</param>
internal sealed class RealNodes(LabFlock flock, SiteFiles files, string[] flags, CancellationToken cancellationToken)
{
    public const int Count = 4;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    private readonly Lock _starting = new();
    private int _commands;

    public IReadOnlyList<FulcrumHost> All { get; } = [.. flock.Nodes.Take(Count)];

    /// <summary>The last node that was elected. It may be dead.</summary>
    public FulcrumHost Leader
    {
        get
        {
            var elected = files.Flock.Read()!;
            return All.Single(node => node.Name == elected.Members.Single(member => member.Id == elected.Leader).Name);
        }
    }

    /// <summary>The node that commands go to. It is not the leader, so every answer of proctor crosses a link.</summary>
    public FulcrumHost Asked => All.First(node => node != Leader && !node.Process.HasExited);

    public async Task StartAndSealAsync(bool hasKeepers)
    {
        foreach (var node in All)
            node.Program = Programs.Hollow;
        await StartAllAsync();
        await DemandAsync(StartCrux(All[0], "flock", "seal", "--expect", $"{Count}", "--timeout", "2m"));
        await Eventually.HoldsAsync(Limit, () => files.Flock.Read() is null ? Stories : null, cancellationToken);
        foreach (var node in All)
            await CruxAsync("node", "drain", node.Name);
        if (!hasKeepers)
            return;

        // Chosen keepers, because the store would otherwise ask hollow nodes to become keepers.
        var keepers = (await JsonAsync("info", "status"))
            .GetProperty("keepers")
            .EnumerateArray()
            .Select(it => $"{it.GetProperty("name")}");
        await CruxAsync("info", "keepers", "--add", All.Select(node => node.Name).Except(keepers).First());
        await CruxAsync("info", "keepers", "--remove", Leader.Name);
    }

    public void Start(FulcrumHost node)
    {
        lock (_starting)
            node.Start(["--site", files.Folder, "--rack", $"control-{node.Name}", .. flags]);
    }

    /// <summary>Returns when they have elected a leader.</summary>
    public async Task StartAllAsync()
    {
        foreach (var node in All)
            Start(node);
        await flock.WhenWholeAsync(All, Limit, cancellationToken);
    }

    public LabProcess StartCrux(FulcrumHost asked, params string[] arguments)
    {
        string[] command =
        [
            Programs.CruxCli,
            "--socket",
            asked.Socket,
            "--operator-key",
            flock.Lab.Directory.In("lab.operator"),
            .. arguments,
        ];
        lock (_starting)
            return flock.Lab.Own(LabProcess.Start(files.Folder, $"crux{++_commands}", command));
    }

    /// <summary>Runs <c>crux</c>, demands exit code 0, and returns its output.</summary>
    public Task<string> CruxAsync(params string[] arguments) =>
        DemandAsync(StartCrux(Asked, [.. arguments, "--timeout", "2m"]));

    public async Task<JsonElement> JsonAsync(params string[] arguments) =>
        JsonElement.Parse(await CruxAsync([.. arguments, "--json"]));

    public string Stories => string.Join('\n', All.Select(node => node.Process.Story));

    private async Task<string> DemandAsync(LabProcess crux) =>
        await crux.WaitForExitAsync(Limit, cancellationToken) == 0
            ? crux.Out
            : throw new InvalidOperationException($"{crux.Story}\n{Stories}");
}
