namespace Crux.Backups.Storage;

/// <summary>A file of a restic repository.</summary>
/// <param name="Kind">Its folder; empty for the file <c>config</c>.</param>
/// <param name="Name">Except for <c>config</c>, the SHA-256 of its content.</param>
internal readonly record struct RepositoryFile(string Kind, string Name)
{
    public const string Data = "data";
    public const string Index = "index";
    public const string Keys = "keys";
    public const string Locks = "locks";
    public const string Snapshots = "snapshots";

    private const int IdLength = 64;

    public static RepositoryFile Config { get; } = new("", "config");

    /// <summary>Below the repository's root.</summary>
    public string Path =>
        Kind switch
        {
            "" => Name,
            Data => $"{Data}/{Name[..2]}/{Name}",
            _ => $"{Kind}/{Name}",
        };

    public static bool IsKind(string text) => text is Data or Index or Keys or Locks or Snapshots;

    public static bool IsId(string text) => text.Length == IdLength && text.All(char.IsAsciiHexDigitLower);

    /// <summary>Reads the parts of a path of restic's REST protocol; null if they name no file.</summary>
    public static RepositoryFile? Parse(string[] parts) =>
        parts switch
        {
            ["config"] => Config,
            [var kind, var name] when IsKind(kind) && IsId(name) => new RepositoryFile(kind, name),
            _ => null,
        };
}
