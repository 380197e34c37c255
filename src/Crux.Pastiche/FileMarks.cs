namespace Crux.Pastiche;

/// <summary>What a node remembers about its copy of a file. A copy that replaces a lost one inherits the marks.</summary>
[Flags]
public enum FileMarks : uint
{
    /// <summary>An ordinary copy.</summary>
    None = 0,

    /// <summary>It is neither evicted nor removed.</summary>
    Pinned = 1,

    /// <summary>An operator stored the file by itself, so it stays when an S3 object or a muster record with the same content is deleted.</summary>
    Standalone = 2,
}
