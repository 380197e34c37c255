namespace Crux.Compose;

/// <summary>What the command line says about a project.</summary>
/// <param name="Files">Absolute paths of Compose files; a later one overrides the earlier ones.</param>
public sealed record ComposeOptions(IReadOnlyList<string> Files)
{
    /// <summary>The names that Compose looks for, in its order.</summary>
    public static IReadOnlyList<string> DefaultNames { get; } =
    ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];

    /// <summary>Whether a single file with a default name is followed by its override file, or gives way to <c>COMPOSE_FILE</c>.</summary>
    public bool AddsOverride { get; init; } = true;

    /// <summary>Replaces the name that the files or their folder give.</summary>
    public string? ProjectName { get; init; }

    /// <summary>The profiles that are on; <c>*</c> stands for all.</summary>
    public IReadOnlyList<string> Profiles { get; init; } = [];

    /// <summary>The services that are left out. Others no longer wait for them.</summary>
    public IReadOnlyList<string> Skipped { get; init; } = [];

    /// <summary>Absolute paths that replace <c>.env</c>.</summary>
    public IReadOnlyList<string> EnvFiles { get; init; } = [];

    /// <summary>The storage that the project has in the flock; null if no flock was asked.</summary>
    public StoredData? Stored { get; init; }

    /// <summary>Reads a variable of the command's environment.</summary>
    public Func<string, string?> Variable { get; init; } = _ => null;

    /// <summary>The names of those variables.</summary>
    public IEnumerable<string> VariableNames { get; init; } = [];
}
