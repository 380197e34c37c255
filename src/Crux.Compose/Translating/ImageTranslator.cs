using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Translates <c>image</c>, <c>build</c> and <c>platform</c>.</summary>
internal static class ImageTranslator
{
    /// <summary>Returns the build, if there is one.</summary>
    public static ImageBuild[] Translate(Statement statement, ComposeProject project)
    {
        var service = statement.Service;
        var (image, build) = (service.Take("image"), service.Take("build"));
        // As with Docker, an empty platform is none. It usually comes from a variable that is not set.
        if (service["platform"]?.Text is "")
            service.Fields!.Remove("platform");
        statement.With("platform", platform =>
            (statement.Main ?? statement).Conditions.Add($"arch == {KhanText.Quote(ArchOf(platform))}")
        );
        if (BuiltImages.IsBuilt(service))
            return [Build(statement, build!, project)];
        service.TakeAll("build");
        if (image?.Text is null or "" or ['.' or '/', ..])
            throw new ComposeException(
                (image ?? service).Place,
                "no image",
                "It needs an 'image' of a registry, or 'build'. Add one, and set its variables."
            );
        statement.Add(image, $"image {KhanText.Quote(FindSource(image, statement, project))}");
        return [];
    }

    /// <summary>The node attribute for an architecture as Docker or the kernel names it.</summary>
    public static string? FindArch(string name) =>
        name switch
        {
            "amd64" or "x86_64" or "x86-64" => "x64",
            "arm64" or "aarch64" => "arm64",
            _ => null,
        };

    private static string FindSource(Node image, Statement statement, ComposeProject project)
    {
        var name = image.AsPlain("image");
        if (BuiltImages.FindBuilder(name, project.Name, project.Root["services"]!.Fields!) is { } builder)
            return ArchiveOf(Names.OfService(project.Name, builder));

        if (BuiltImages.FindBuilder(name, project.Name, project.LeftOut) is { } absent)
            throw new ComposeException(
                image.Place,
                "image is built",
                $"'{absent}' builds {name}, and it is skipped or its profile is off. Let it run, or add 'build' here."
            );
        var policy = statement.Service["pull_policy"];
        // Such a project has a script that pulls. A short name may be a local build, and a stranger's in Docker's registry.
        if (policy?.Text is "never" && NamesRegistry(name))
        {
            statement.Note(
                policy,
                "pull_policy",
                "'crux apply' takes the image from the registry that it names, because Crux can't use Docker's copy."
            );
        }
        else if (policy?.Text is "never" or "build")
        {
            var advice = "Add 'build', or push it to a registry and remove 'pull_policy'.";
            throw new ComposeException(
                image.Place,
                "local image",
                $"'pull_policy' forbids pulling {name}, and no service builds it. {advice}"
            );
        }
        return name;
    }

    private static bool NamesRegistry(string image) =>
        image.Split('/') is [var host, _, ..]
        && host.Contains('.', StringComparison.Ordinal)
        && !host.EndsWith("docker.io", StringComparison.Ordinal);

    private static string ArchiveOf(string api) => $"./{api}.image.tar";

    // Compose builds an image after those of its dependencies, so a Dockerfile may start from one of them.
    private static int DepthOf(Statement statement)
    {
        var depth = 0;
        for (var level = statement.After.ToHashSet(); level.Count > 0 && depth < Budget.MaxDepth; depth++)
            level = [.. level.SelectMany(other => other.After)];
        return depth;
    }

    private static string ArchOf(Node platform) =>
        platform.AsPlain("platform").Split('/').Select(FindArch).FirstOrDefault(arch => arch is not null)
        ?? throw platform.Wrong("platform", "linux/amd64 or linux/arm64");

    private static ImageBuild Build(Statement statement, Node build, ComposeProject project)
    {
        var context = (build.Take("context") ?? throw build.Wrong("build", "a path, or a map with 'context'")).AsPlain(
            "context"
        );
        var tag = $"localhost/{statement.Api.ToLowerInvariant()}";
        var archive = ArchiveOf(statement.Api);
        var given = (build.TakeAll("args")?.AsMap("args") ?? []).Where(it => it.Value.Text is not null).ToList();
        var variables = given
            .Where(it =>
                it.Value.Secret is not null || it.Value.IsFromOutside || SecretWords.IsSecret(it.Key, it.Value.Text!)
            )
            .ToDictionary(it => it.Key, it => it.Value.Text!);
        var inline = build.Take("dockerfile_inline")?.AsText("dockerfile_inline");
        List<string> arguments =
        [
            $"--tag={tag}",
            .. given.Select(it => $"--build-arg={it.Key}{(variables.ContainsKey(it.Key) ? "" : $"={it.Value.Text}")}"),
        ];
        if (build.Take("dockerfile") is { } file)
            arguments.Add(
                $"--file={(context[0] == '/' ? Path.Combine(context, file.AsPlain("dockerfile")) : file.AsPlain("dockerfile"))}"
            );
        else if (inline is not null)
            arguments.Add("--file=-");
        foreach (var (map, key) in new[] { (build, "target"), (build, "network"), (statement.Service, "platform") })
            statement.With(map, key, value => arguments.Add($"--{key}={value.AsPlain(key)}"));
        foreach (var (name, value) in build.TakeAll("labels")?.AsMap("labels") ?? [])
            arguments.Add($"--label={name}={(value.IsNull ? "" : value.AsPlain("labels"))}");
        foreach (var flag in new[] { "no_cache", "pull" }.Where(flag => build.Take(flag)?.AsFlag(flag) is true))
            arguments.Add($"--{flag.Replace('_', '-')}");
        // Under these names another Dockerfile of the project finds the image here, and not in a registry.
        build.TakeAll("tags");
        var tags = BuiltImages
            .TagsOf(statement.Service, project.Name, statement.Name)
            .Where(it => !it.Contains('@', StringComparison.Ordinal));
        arguments.AddRange(tags.Where(it => $"localhost/{it}" != tag).Select(it => $"--tag={it}"));

        // Otherwise a remote context could read as an option.
        arguments.Add(context[0] == '-' ? throw build.Wrong("context", "a path or a URL") : context);
        var shown = arguments
            .Select(word => word.Replace(project.Folder, ".", StringComparison.Ordinal))
            .Select(CommandText.Quote);
        statement.Note(
            build,
            "build",
            $"Applying the Compose file builds this image. For the list, run: docker build {string.Join(' ', shown)} && docker save -o {archive} {tag}"
        );
        statement.Add(build, $"image {KhanText.Quote(archive)}");
        return new(statement.Name, build.Place, tag, archive, arguments)
        {
            Variables = variables,
            Dockerfile = inline,
            Depth = DepthOf(statement),
        };
    }
}
