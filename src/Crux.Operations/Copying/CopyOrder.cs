namespace Crux.Operations.Copying;

/// <summary>Files to copy between this machine and an instance.</summary>
/// <param name="Instance">One instance, or a service for its first.</param>
/// <param name="Inside">The path in the instance.</param>
/// <param name="Outside">The path on this machine, or <see cref="Stream"/>.</param>
/// <param name="IsInward">Whether the instance is the destination.</param>
public sealed record CopyOrder(string Instance, string Inside, string Outside, bool IsInward)
{
    /// <summary>In place of a path on this machine: a tar archive on standard input or output.</summary>
    public const string Stream = "-";

    /// <summary>Empty for any.</summary>
    public string Node { get; init; } = "";

    /// <summary>Whether a source that is a symbolic link stands for its target.</summary>
    public bool FollowsLink { get; init; }

    /// <summary>Whether files that go into a container belong to its user.</summary>
    public bool IsForUser { get; init; }

    /// <summary>Reads the two arguments of <c>crux cp</c>.</summary>
    /// <exception cref="Failure">Not exactly one of them names an instance.</exception>
    public static CopyOrder Of(string source, string destination) =>
        (Split(source), Split(destination)) switch
        {
            ((var name, var path), null) => new(name, path, destination, IsInward: false),
            (null, (var name, var path)) => new(name, path, source, IsInward: true),
            (null, null) => throw new Failure(ExitCode.Usage, "Write one of the two as SERVICE:PATH"),
            _ => throw new Failure(
                ExitCode.Usage,
                "Both name an instance. Write ./ before a local path with a colon, or pipe one copy into another: crux cp A:PATH - | crux cp - B:FOLDER"
            ),
        };

    // As with scp, a colon after a slash is part of a path.
    private static (string Name, string Path)? Split(string text) =>
        text.Split(':', 2) is [[not '.', ..] name, var path] && !name.Contains('/', StringComparison.Ordinal)
            ? (name, path)
            : null;
}
