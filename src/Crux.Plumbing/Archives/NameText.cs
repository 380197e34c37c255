namespace Crux.Plumbing.Archives;

/// <summary>Finds the names of files that have not survived being read as text.</summary>
/// <remarks>A name on Linux is any bytes. .NET puts U+FFFD in place of those that are not UTF-8, and then means another file.</remarks>
public static class NameText
{
    /// <summary>Whether a name, a link's target or an argument has lost bytes.</summary>
    public static bool IsDamaged(string text) => text.Contains('\uFFFD', StringComparison.Ordinal);

    /// <summary>Why this entry can't be copied under its own name and with its own target, in sentences; null if it can.</summary>
    /// <param name="shown">Its path, for the message.</param>
    public static string? FindProblem(FileSystemInfo entry, string shown)
    {
        if (IsDamaged(entry.Name))
            return $"The name of '{shown}' is not valid UTF-8. Rename it.";
        return entry.LinkTarget is { } target && IsDamaged(target)
            ? $"The target of the link '{shown}' is not valid UTF-8. Rename the target, or remove the link."
            : null;
    }
}
