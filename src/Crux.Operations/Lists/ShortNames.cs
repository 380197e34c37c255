using Crux.Compose;
using Crux.Operations.Registries;

namespace Crux.Operations.Lists;

/// <summary>Makes buildah and podman read a name without a registry as Docker does: it is on docker.io.</summary>
/// <param name="builds">All of the project, because one may start from another.</param>
internal sealed class ShortNames(RegistriesConf conf, IReadOnlyList<ImageBuild> builds)
{
    /// <summary>Writes the settings for the builder, and returns the path that <see cref="ContainerFiles.ConfVariable"/> must have.</summary>
    public string WriteConf(DirectoryInfo folder)
    {
        var path = Path.Join(folder.FullName, "registries.conf");
        File.WriteAllText(path, conf.WithDockerHubSearch());
        return path;
    }

    /// <summary>No setting turns the system's aliases off, so each image that one would divert gets its full name.</summary>
    public IEnumerable<string> ArgumentsOf(ImageBuild build)
    {
        var built = builds.SelectMany(other => ValuesOf(other, "--tag=")).Select(ImageReference.Read).ToHashSet();
        var given = new Dictionary<string, string>(build.Variables);
        foreach (var pair in ValuesOf(build, "--build-arg=").Select(it => it.Split('=', 2)).Where(it => it.Length == 2))
            given[pair[0]] = pair[1];
        foreach (var (written, name) in DockerfileImages.Find(ReadDockerfile(build), given))
        {
            if (
                !ImageReference.IsShort(name)
                || !conf.Diverts(name)
                || ImageReference.Read(name) is not { } full
                || built.Contains(full)
            )
                continue;
            // Some versions look a name up before they fill in its variables, and others after.
            foreach (var key in new[] { written, name }.Distinct())
                yield return $"--build-context={key}=docker-image://{full}";
        }
    }

    private static IEnumerable<string> ValuesOf(ImageBuild build, string option) =>
        build.Arguments.Where(it => it.StartsWith(option, StringComparison.Ordinal)).Select(it => it[option.Length..]);

    // Empty for a context that is a URL. The builder reports a file that is missing.
    private static string ReadDockerfile(ImageBuild build)
    {
        if (build.Dockerfile is { } inline)
            return inline;
        var context = build.Arguments[^1];
        var paths = ValuesOf(build, "--file=").ToList() is [var named]
            ? [named]
            : new[] { $"{context}/Containerfile", $"{context}/Dockerfile" };
        try
        {
            return context[0] == '/' && paths.FirstOrDefault(File.Exists) is { } path ? File.ReadAllText(path) : "";
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
