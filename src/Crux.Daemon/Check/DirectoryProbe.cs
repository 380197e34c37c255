using Crux.Plumbing;

namespace Crux.Daemon.Check;

/// <summary>Whether the user that asks can put files into a directory, or make it where it is missing.</summary>
internal static class DirectoryProbe
{
    /// <summary>Null where that goes; otherwise what is in the way, as half a sentence.</summary>
    public static string? Look(string directory)
    {
        directory = Path.GetFullPath(directory);
        // The nearest one that is there already: what is missing beneath it, the node makes.
        var present = directory;
        while (!Path.Exists(present) && Path.GetDirectoryName(present) is { } parent)
            present = parent;
        if (!Directory.Exists(present))
            return $"{present} is no directory";
        try
        {
            using (var file = new FileStream(Path.Combine(present, $".crux-check-{Path.GetRandomFileName()}"), new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, Options = FileOptions.DeleteOnClose }))
            {
                // A full disk takes a name, and nothing to put under it.
                file.Write(new byte[4096]);
                DurableFile.Flush(file, "one to try it");
            }
            return null;
        }
        catch (UnauthorizedAccessException)
        {
            return present == directory ? $"{directory} can't be written by user {Environment.UserName}" : $"{directory} is not there, and user {Environment.UserName} may not make it";
        }
        catch (IOException problem)
        {
            return $"{present} takes no file: {problem.Message.TrimEnd('.')}";
        }
    }
}
