using Crux.System.Tests.Lab;

namespace Crux.Bench.Compose;

/// <summary>Docker with Docker Compose, on a host of its own, with the images loaded.</summary>
internal sealed class DockerComposeEngine(NetLab lab, DockerEngine docker) : IComposeEngine
{
    public LabDirectory Directory => lab.Directory;

    public static async Task<DockerComposeEngine> StartAsync(CancellationToken cancellationToken)
    {
        var lab = await NetLab.CreateAsync(1, cancellationToken);
        DockerEngine? docker = null;
        try
        {
            ComposeProjects.WriteImages(lab.Directory);
            docker = await DockerEngine.StartAsync(lab.Directory, lab.Hosts[0], cancellationToken);
            foreach (var service in ComposeProjects.Services)
            {
                var archive = $"docker-archive:{service}.tar:{ComposeProjects.ImageOf(service)}";
                var load = $"skopeo copy -q oci:{service} {archive}; docker load -q -i {service}.tar";
                await docker.RunAsync(lab.Directory.FullName, load, cancellationToken);
            }
            return new(lab, docker);
        }
        catch
        {
            await (docker?.DisposeAsync() ?? ValueTask.CompletedTask);
            await lab.DisposeAsync();
            throw;
        }
    }

    public LabProcess Up(string file, bool waits) => Compose($"-f {file} up {(waits ? "--wait" : "-d")}");

    public LabProcess Down(string file) => Compose($"-f {file} down");

    public LabProcess Start(string script) => docker.Start(Directory.FullName, script);

    public Task AddImageAsync(string layout, string tag, CancellationToken cancellationToken)
    {
        var name = tag.StartsWith("library/", StringComparison.Ordinal)
            ? $"docker.io/{tag}"
            : $"registry.example/{tag}";
        var load = $"skopeo copy -q oci:{layout} docker-archive:{layout}.tar:{name}; docker load -q -i {layout}.tar";
        return ComposeRuns.FinishAsync(Start(load), cancellationToken);
    }

    public IReadOnlyList<int> FindDaemons() => [docker.Process.Pid];

    public async ValueTask DisposeAsync()
    {
        await docker.DisposeAsync();
        await lab.DisposeAsync();
    }

    private LabProcess Compose(string arguments) => Start($"docker-compose {arguments}");
}
