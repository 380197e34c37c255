using Crux.Bench.Placement;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Compose;

/// <summary>A flock of one node that has the images, with a registry on its loopback.</summary>
internal sealed class CruxEngine(LabFlock flock) : IComposeEngine
{
    private readonly FulcrumHost _node = flock.Nodes[0];

    public LabDirectory Directory => flock.Lab.Directory;

    public static async Task<CruxEngine> StartAsync(CancellationToken cancellationToken)
    {
        var engine = new CruxEngine(await LabFlock.CreateAsync(1, cancellationToken));
        try
        {
            await engine.PrepareAsync(cancellationToken);
            return engine;
        }
        catch
        {
            await engine.DisposeAsync();
            throw;
        }
    }

    public LabProcess Up(string file, bool waits) => Crux($"apply {file}{(waits ? " --wait" : "")}");

    public LabProcess Down(string file) => Crux($"delete {file} --wait");

    // Through the same programs as Docker's commands, so that both pay the same for entering their host.
    public LabProcess Start(string script) =>
        _node.Host.Start(
            "crux",
            "env",
            ["sh", "-ec", $"crux() {{ '{Programs.CruxCli}' --timeout 60s \"$@\"; }}\n{script}"],
            new Dictionary<string, string>
            {
                ["no_proxy"] = "*",
                ["CRUX__SOCKET"] = _node.Socket,
                ["CRUX__OPERATOR_KEY"] = Directory.In("lab.operator"),
                ["HOME"] = Directory.In("home"),
            }
        );

    public async Task AddImageAsync(string layout, string tag, CancellationToken cancellationToken)
    {
        var mirrors = ((string[])["docker.io", "registry.example"]).Select(prefix =>
            $"[[registry]]\nprefix = \"{prefix}\"\nlocation = \"{ComposeProjects.Registry}\"\ninsecure = true\n"
        );
        var folder = global::System.IO.Directory.CreateDirectory(Directory.In("home/.config/containers")).FullName;
        await File.WriteAllLinesAsync(Path.Combine(folder, "registries.conf"), mirrors, cancellationToken);
        var push = $"skopeo copy -q --dest-tls-verify=false oci:{layout} docker://{ComposeProjects.Registry}/{tag}";
        await ComposeRuns.FinishAsync(Start(push), cancellationToken);
    }

    /// <summary>The daemon, the launcher and the gateway. All three programs are called fulcrum.</summary>
    public IReadOnlyList<int> FindDaemons() =>
        [
            .. PlacementContest
                .ProcessesOn([_node.Host])
                .Select(process => process.Pid)
                .Where(pid => Path.GetFileName(ProcessTable.CommandOf(pid)[0]) == "fulcrum"),
        ];

    public async ValueTask DisposeAsync()
    {
        PlacementContest.Kill(flock.Lab.Hosts);
        await new CruxScheduler(flock).CleanAsync();
        await flock.DisposeAsync();
    }

    private async Task PrepareAsync(CancellationToken cancellationToken)
    {
        ComposeProjects.WriteImages(Directory);
        var storage = $"{{filesystem: {{rootdirectory: {Directory.In("registry")}}}}}";
        var settings = $"version: 0.1\nstorage: {storage}\nhttp: {{addr: '{ComposeProjects.Registry}'}}\n";
        await File.WriteAllTextAsync(Directory.In("registry.yml"), settings, cancellationToken);
        _node.Host.Start("registry", "docker-registry", ["serve", "registry.yml"]);
        _node.Start();
        await flock.WhenWholeAsync(flock.Nodes, PlacementContest.Limit, cancellationToken);
        await ComposeRuns.FinishAsync(Crux("flock seal --solo"), cancellationToken);
        foreach (var service in ComposeProjects.Services)
        {
            var copy = $"oci:{service} docker://{ComposeProjects.ImageOf(service)}";
            var push = $"skopeo copy -q --retry-times 3 --dest-tls-verify=false {copy}";
            await ProgramsContest.ShellAsync(flock.Lab, 0, push, cancellationToken);
        }
    }

    private LabProcess Crux(string arguments) => Start($"crux {arguments}");
}
