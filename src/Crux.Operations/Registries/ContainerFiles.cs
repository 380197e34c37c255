using Crux.Linux;
using Crux.Operations.Settings;

namespace Crux.Operations.Registries;

/// <summary>Finds this user's settings for registries where skopeo, buildah and podman look for them.</summary>
/// <remarks>It reads the environment of the process, and not of the caller, because those programs inherit that one.</remarks>
internal static class ContainerFiles
{
    public const string ConfVariable = "CONTAINERS_REGISTRIES_CONF";

    private const string OfSystem = "/etc/containers";

    /// <summary>The files of <c>skopeo login</c> and <c>docker login</c> that exist. The first with an entry counts.</summary>
    public static IEnumerable<string> Logins =>
        new[]
        {
            Variable("REGISTRY_AUTH_FILE"),
            Variable("XDG_RUNTIME_DIR") is { } run
                ? $"{run}/containers/auth.json"
                : $"/run/containers/{Libc.EffectiveUser()}/auth.json",
            $"{Variable("XDG_CONFIG_HOME") ?? $"{Home}/.config"}/containers/auth.json",
            $"{Variable("DOCKER_CONFIG") ?? $"{Home}/.docker"}/config.json",
        }
            .OfType<string>()
            .Where(File.Exists);

    private static string Home => Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);

    private static string OfUser => $"{Home}/.config/containers";

    /// <summary>The folder with a registry's own authorities and client certificates; null if it has none.</summary>
    public static string? FindCertificates(string host) =>
        new[] { OfUser, OfSystem, "/etc/docker" }
            .Select(folder => $"{folder}/certs.d/{host}")
            .FirstOrDefault(Directory.Exists);

    /// <summary>Null if a file can't be read. The program that needs it then says what is wrong.</summary>
    /// <param name="isNamed">Whether the main file will be named to the program, which then reads the system's drop-ins in any case.</param>
    public static RegistriesConf? ReadConf(bool isNamed = false)
    {
        var own = $"{OfUser}/registries.conf";
        var main = Variable(ConfVariable) ?? (File.Exists(own) ? own : $"{OfSystem}/registries.conf");
        string[] folders = main == own && !isNamed ? [OfUser] : [OfSystem, OfUser];
        try
        {
            var dropIns = folders
                .Select(folder => $"{folder}/registries.conf.d")
                .Where(Directory.Exists)
                .SelectMany(folder => Directory.GetFiles(folder, "*.conf").Order(StringComparer.Ordinal));
            return new(File.Exists(main) ? File.ReadAllText(main) : "", dropIns.Select(File.ReadAllText));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or SettingsException)
        {
            return null;
        }
    }

    private static string? Variable(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
