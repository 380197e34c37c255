using System.Text.Json;
using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Networks;

/// <summary>Three sealed nodes, and a registry that stands in for the public ones, so that Compose files run unedited.</summary>
internal sealed class NetworkSite : IAsyncDisposable
{
    public const string Mirrors = $"""
        [[registry]]
        prefix = "docker.io"
        location = "{LabRegistry.Address}"
        insecure = true
        [[registry]]
        prefix = "registry.example"
        location = "{LabRegistry.Address}"
        insecure = true
        """;

    private NetworkSite(RunningFlock flock)
    {
        Flock = flock;
        Shells = [.. flock.Nodes.Select(node => new OperatorShell(flock, node, flock.Flock.Lab.Directory.FullName))];
    }

    public static string Sources => Path.Combine(Programs.Root, "tests/Crux.System.Tests/Networks");

    public RunningFlock Flock { get; }

    /// <summary>One on each node.</summary>
    public IReadOnlyList<OperatorShell> Shells { get; }

    /// <summary>On the first node, which has the registry.</summary>
    public OperatorShell Shell => Shells[0];

    /// <param name="prepare">Runs before the daemons start.</param>
    public static async Task<NetworkSite> StartAsync(Func<NetworkSite, Task>? prepare = null)
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Private networks need the machine's root.");
        var site = new NetworkSite(await RunningFlock.CreateAsync(3));
        try
        {
            await site.Shell.RunAsync($"mkdir -p home/.config/containers; cp {Sources}/Projects/* .");
            site.Flock.Write("home/.config/containers/registries.conf", Mirrors);
            await (prepare?.Invoke(site) ?? Task.CompletedTask);
            await site.Flock.StartAndSealAsync();
            LabRegistry.Start(site.Flock, site.Shell);
            return site;
        }
        catch
        {
            await site.DisposeAsync();
            throw;
        }
    }

    /// <param name="build">Writes the image's layout into a folder.</param>
    public Task PushAsync(string tag, Action<string> build)
    {
        var layout = $"image-{tag.Split('/', ':')[^2]}";
        build(Flock.Flock.Lab.Directory.In(layout));
        return LabRegistry.PushAsync(Shell, layout, tag);
    }

    public Task<string> ApplyAsync(string arguments) => Shell.RunAsync($"HOME=$LAB/home crux apply {arguments} --wait");

    /// <summary>The node and the address of each instance of a service that has one, by index.</summary>
    public async Task<List<(string Node, string Address)>> FindAsync(string service)
    {
        var instances = (await Flock.JsonAsync("ps", service)).GetProperty("instances").EnumerateArray();
        return
        [
            .. instances
                .Where(it =>
                    it.TryGetProperty("privateAddress", out var address) && address.ValueKind == JsonValueKind.String
                )
                .OrderBy(it => it.GetProperty("index").GetInt32())
                .Select(it => (it.GetProperty("node").GetString()!, it.GetProperty("privateAddress").GetString()!)),
        ];
    }

    /// <summary>The machine goes silent first, so nothing says goodbye.</summary>
    public async Task CutPowerAsync(FulcrumHost node)
    {
        await node.Host.SetLinkAsync(up: false, TestContext.Current.CancellationToken);
        await Flock.PowerOffAsync(node);
    }

    public async Task RestorePowerAsync(FulcrumHost node)
    {
        await node.Host.SetLinkAsync(up: true, TestContext.Current.CancellationToken);
        RunningFlock.Start(node);
    }

    public ValueTask DisposeAsync() => Flock.DisposeAsync();
}
