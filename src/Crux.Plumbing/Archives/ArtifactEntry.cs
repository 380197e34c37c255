namespace Crux.Plumbing.Archives;

/// <summary>A file, a symbolic link or a directory of an artifact. A directory has neither <see cref="Source"/> nor <see cref="LinkTarget"/>.</summary>
/// <param name="Name">Its path inside the artifact, with forward slashes.</param>
public sealed record ArtifactEntry(string Name)
{
    /// <summary>Where a file's content is on this machine.</summary>
    public string? Source { get; init; }

    /// <summary>What a symbolic link points to.</summary>
    public string? LinkTarget { get; init; }

    /// <summary>A file's size.</summary>
    public long SizeBytes { get; init; }

    /// <summary>Whether a file has a run bit.</summary>
    public bool IsExecutable { get; init; }
}
