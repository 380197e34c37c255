namespace Crux.Launcher.Launching;

/// <summary>A program with its arguments and its whole environment.</summary>
/// <param name="Assembly">The .NET assembly that the program will load; null if there is none.</param>
public sealed record Invocation(
    IReadOnlyList<string> Arguments,
    IReadOnlyDictionary<string, string> Environment,
    string? Assembly = null
)
{
    /// <summary>For a command in a container that gets a terminal: where the runtime hands that over.</summary>
    public ConsoleSocket? Console { get; init; }

    /// <summary>For a command in a container: whom it runs as. Null for the container's user.</summary>
    public Containers.ImageUser? User { get; init; }

    /// <summary>For a one-off command in a container: what follows the entry point, in place of the image's CMD.</summary>
    public IReadOnlyList<string>? Appended { get; init; }
}
