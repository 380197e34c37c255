namespace Crux.Placement.Dean;

/// <summary>Checks that a program is installed, before an instance is stopped for one that runs it.</summary>
internal static class InstalledPrograms
{
    /// <summary>The daemon's unit gives it folders of its own here, so it can't see what the launcher sees.</summary>
    private static readonly string[] Private = ["/tmp/", "/var/tmp/"];

    /// <summary>Why it can't be started; null if it is there, or this daemon can't tell.</summary>
    /// <param name="path">Empty for a published program.</param>
    public static string? FindProblem(string path)
    {
        if (
            !Path.IsPathRooted(path)
            || Array.Exists(Private, folder => path.StartsWith(folder, StringComparison.Ordinal))
        )
            return null;
        try
        {
            _ = File.GetAttributes(path);
            return null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return problem is FileNotFoundException or DirectoryNotFoundException
                ? $"There is no program {path} on this node."
                : null;
        }
    }
}
