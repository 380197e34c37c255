using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Sameness;

/// <summary>Three machines: one with Crux, one with Docker, and a neighbour that is their name server.</summary>
/// <remarks>Each engine has a folder for the project, and a registry with the same images on its loopback.</remarks>
internal sealed class TwoEngines(RunningFlock flock, DockerEngine docker, OperatorShell shell, string project)
    : IAsyncDisposable
{
    private const string NameServer = "10.77.0.53";

    public LabDirectory Lab => flock.Flock.Lab.Directory;

    /// <summary>In the lab's folder, on Crux's machine.</summary>
    public OperatorShell Shell => shell;

    public Engine Crux => Engine.Crux(Lab.In("crux"), script => shell.RunAsync($"cd crux; {script}"), project);

    public Engine Docker =>
        Engine.Docker(Lab.In("docker"), script => docker.RunAsync(Lab.In("docker"), script, Cancel));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <param name="consent">The node's consent file. <c>$LAB</c> stands for the lab's folder.</param>
    public static async Task<TwoEngines> StartAsync(string project, string consent = "")
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        Assert.SkipUnless(DockerEngine.IsInstalled, "Docker is missing. ./test unpacks it.");
        var flock = await RunningFlock.CreateAsync(3);
        DockerEngine? docker = null;
        try
        {
            var lab = flock.Flock.Lab.Directory;
            await PrepareMachinesAsync(flock);
            flock
                .Nodes[0]
                .Start(
                    "--consent",
                    flock.Write("consent", consent.Replace("$LAB", lab.FullName, StringComparison.Ordinal))
                );
            var shell = new OperatorShell(flock, flock.Nodes[0], lab.FullName);
            LabRegistry.Start(flock, shell);
            docker = await DockerEngine.StartAsync(lab, flock.Nodes[1].Host, Cancel);
            docker.Start(lab.FullName, "exec docker-registry serve registry.yml");
            await shell.UntilAsync("crux flock seal --solo");
            await shell.UntilAsync("crux lists");
            return new(flock, docker, shell, project);
        }
        catch
        {
            await DisposeAsync(flock, docker);
            throw;
        }
    }

    /// <summary>Does the same with both engines at once.</summary>
    public async Task<(T Docker, T Crux)> WithBothAsync<T>(Func<Engine, Task<T>> work)
    {
        var results = await Task.WhenAll(work(Docker), work(Crux));
        return (results[0], results[1]);
    }

    public ValueTask DisposeAsync() => DisposeAsync(flock, docker);

    private static async ValueTask DisposeAsync(RunningFlock flock, DockerEngine? docker)
    {
        if (docker is not null)
            await docker.DisposeAsync();
        await flock.DisposeAsync();
    }

    // Each host has its own mounts, so the real machine keeps its files.
    private static async Task PrepareMachinesAsync(RunningFlock flock)
    {
        var lab = flock.Flock.Lab.Directory;
        await File.WriteAllTextAsync(lab.In("resolv.conf"), $"nameserver {NameServer}\nsearch site.example\n", Cancel);
        await File.WriteAllTextAsync(lab.In("hosts"), "127.0.0.1 localhost\n192.0.2.9 machine-only\n", Cancel);
        var server = $"exec python3 {ProbeImages.Sources}/neighbour.py";
        var shells = flock.Nodes.Select(node => new OperatorShell(flock, node, lab.FullName)).ToList();
        await shells[2].RunAsync($"ip address add {NameServer}/24 dev eth0");
        shells[2].Start($"{server} {NameServer}=192.0.2.1 {flock.Nodes[2].Host.Address}=192.0.2.2");
        foreach (var shell in shells[..2])
        {
            await shell.RunAsync(
                "mkdir -p crux docker; for file in hosts resolv.conf; do mount --bind $file /etc/$file; done"
            );
            shell.Start(server);
        }
    }
}
