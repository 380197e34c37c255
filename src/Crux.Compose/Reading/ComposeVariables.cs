namespace Crux.Compose.Reading;

/// <summary>The variables <c>COMPOSE_*</c>, with which the shell or <c>.env</c> steers Compose itself. Each is obeyed or refused.</summary>
internal static class ComposeVariables
{
    public const string ProjectName = "COMPOSE_PROJECT_NAME",
        Files = "COMPOSE_FILE",
        PathSeparator = "COMPOSE_PATH_SEPARATOR",
        Profiles = "COMPOSE_PROFILES",
        EnvFiles = "COMPOSE_ENV_FILES",
        DisableEnvFile = "COMPOSE_DISABLE_ENV_FILE";

    private const string Prefix = "COMPOSE_";

    private static readonly string[] Obeyed = [ProjectName, Files, PathSeparator, Profiles, EnvFiles, DisableEnvFile];

    /// <summary>These concern Compose's display, its speed, Windows, or features that Crux refuses where a file uses them.</summary>
    private static readonly string[] Harmless =
    [
        "ANSI",
        "API_VERSION",
        "BAKE",
        "COMPATIBILITY",
        "CONVERT_WINDOWS_PATHS",
        "DOCKER_CLI_BUILD",
        "EXPERIMENTAL",
        "EXPERIMENTAL_GIT_REMOTE",
        "EXPERIMENTAL_OCI_REMOTE",
        "EXPERIMENTAL_WATCH_TAR",
        "FORCE_WINDOWS_HOST",
        "HTTP_TIMEOUT",
        "INTERACTIVE_NO_CLI",
        "MENU",
        "PARALLEL_LIMIT",
        "PROGRESS",
        "STATUS_STDOUT",
        "TLS_VERSION",
    ];

    /// <summary>An apply that has orphans is refused, which is when these two would matter.</summary>
    private static readonly string[] OfOrphans = ["COMPOSE_REMOVE_ORPHANS", "COMPOSE_IGNORE_ORPHANS"];

    public static bool IsOn(Node? value) => value?.Text?.ToLowerInvariant() is "1" or "t" or "true" or "y" or "yes";

    /// <summary>Reports those that are set and have no effect here.</summary>
    /// <param name="isRead">Whether the project's files use it as a variable of their own.</param>
    public static void Check(
        IEnumerable<string> names,
        Func<string, Node?> find,
        Predicate<string> isRead,
        MessageLog log
    )
    {
        foreach (var name in names.Where(name => name.StartsWith(Prefix, StringComparison.Ordinal)).Except(Obeyed))
        {
            if (
                find(name) is not { Text.Length: > 0 } value
                || Harmless.Contains(name[Prefix.Length..])
                || isRead(name)
            )
                continue;
            if (!OfOrphans.Contains(name))
                log.Add(
                    MessageKind.Error,
                    value.Place,
                    "",
                    "Compose variable",
                    $"Crux knows no variable {name}, and it may change what Compose runs. Correct it, or unset it."
                );
            else if (IsOn(value))
                log.Add(
                    MessageKind.Note,
                    value.Place,
                    "",
                    "Compose variable",
                    $"In spite of {name}, an apply that would stop a service is refused without --remove-orphans."
                );
        }
    }
}
