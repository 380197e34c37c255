using System.Diagnostics;
using Crux.Compose;
using Crux.Operations.Registries;

namespace Crux.Operations.Lists;

/// <summary>Builds a project's images with podman, buildah or docker, and saves them as archives in a folder that it removes again.</summary>
internal sealed class ImageBuilder(Session session, Translation translation, string projectFolder) : IDisposable
{
    private static readonly string[] Builders = ["podman", "buildah", "docker"];

    private readonly Dictionary<string, string> _variables = [];
    private DirectoryInfo? _folder;

    /// <summary>Where each archive is, by the path that the list names.</summary>
    public async Task<Dictionary<string, string>> BuildAsync(CancellationToken cancellationToken)
    {
        var archives = new Dictionary<string, string>();
        if (translation.Builds.Count == 0)
            return archives;
        var folders = (session.Caller.Variable("PATH") ?? "").Split(':').Where(Path.IsPathRooted).ToList();
        if (
            Builders.SelectMany(name => folders.Select(folder => Path.Join(folder, name))).FirstOrDefault(File.Exists)
            is not { } builder
        )
        {
            var unbuilt = translation.Builds.Where(build => !File.Exists(Path.Join(projectFolder, build.Archive)));
            Refuse(unbuilt, build =>
                "'build' needs podman, buildah or docker on this machine. Run 'apt-get install buildah'; "
                + $"or build the image elsewhere, and save it beside the Compose file as {build.Archive}."
            );
            ProjectReport.Tell(
                session,
                translation.Builds.Select(build => new Message(
                    MessageKind.Note,
                    build.Place,
                    build.Service,
                    "build",
                    $"This machine has no builder, so {build.Archive} is used as it is."
                ))
            );
            return archives;
        }
        _folder = Directory.CreateTempSubdirectory("crux-build-");
        var shortNames =
            Path.GetFileName(builder) != "docker" && ContainerFiles.ReadConf(isNamed: true) is { } conf
                ? new ShortNames(conf, translation.Builds)
                : null;
        if (shortNames is not null)
            _variables[ContainerFiles.ConfVariable] = shortNames.WriteConf(_folder);
        foreach (var build in translation.Builds.OrderBy(build => build.Depth))
        {
            var archive = archives[build.Archive] = Path.Join(_folder.FullName, build.Archive);
            var isBuildah = Path.GetFileName(builder) == "buildah";
            session.Caller.Log($"Building '{build.Service}' with {builder}.");
            // Without its cache, buildah would make a new image each time. The OCI format has no HEALTHCHECK.
            string[] own =
                isBuildah ? ["--layers", "--format=docker"]
                : Path.GetFileName(builder) == "podman" ? ["--format=docker"]
                : [];
            var fullNames = shortNames?.ArgumentsOf(build) ?? [];
            await RunAsync(build, builder, ["build", .. own, .. fullNames, .. build.Arguments], cancellationToken);
            await RunAsync(
                build,
                builder,
                isBuildah
                    ? ["push", "--quiet", build.Tag, $"docker-archive:{archive}"]
                    : ["save", "-o", archive, build.Tag],
                cancellationToken
            );
        }
        return archives;
    }

    public void Dispose() => _folder?.Delete(recursive: true);

    private void Refuse(IEnumerable<ImageBuild> builds, Func<ImageBuild, string> text) =>
        ProjectReport.Demand(
            session,
            translation with
            {
                Messages =
                [
                    .. builds.Select(build => new Message(
                        MessageKind.Error,
                        build.Place,
                        build.Service,
                        "build",
                        text(build)
                    )),
                ],
            }
        );

    private async Task RunAsync(
        ImageBuild build,
        string builder,
        string[] arguments,
        CancellationToken cancellationToken
    )
    {
        var start = new ProcessStartInfo(builder, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in build.Variables.Concat(_variables))
            start.Environment[name] = value;
        using var process = Process.Start(start)!;
        try
        {
            var logging = new Lock();
            var copied = Task.WhenAll(
                new[] { process.StandardOutput, process.StandardError }.Select(async reader =>
                {
                    while (await reader.ReadLineAsync(cancellationToken) is { } line)
                    {
                        lock (logging)
                            session.Caller.Log(line);
                    }
                })
            );
            await process.StandardInput.WriteAsync(arguments[0] == "build" ? build.Dockerfile : null);
            process.StandardInput.Close();
            await Task.WhenAll(copied, process.WaitForExitAsync(cancellationToken));
            Refuse(process.ExitCode == 0 ? [] : [build], _ =>
                $"'{Path.GetFileName(builder)} {arguments[0]}' failed with exit code {process.ExitCode}. Its output is above."
            );
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }
}
