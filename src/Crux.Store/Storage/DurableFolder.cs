using Crux.Plumbing;

namespace Crux.Store.Storage;

/// <summary>Prepares the folder of a file that is about to be replaced.</summary>
internal static class DurableFolder
{
    /// <summary>Creates the file's folder so that it survives a power cut, and deletes what an interrupted replacement left.</summary>
    public static void Prepare(string file)
    {
        var folder = Path.GetDirectoryName(file)!;
        if (!Directory.Exists(folder))
        {
            Directory.CreateDirectory(folder, DurableFile.OwnerOnly | UnixFileMode.UserExecute);
            // Writing a file beside the folder flushes the parent directory, which .NET can't do directly.
            var marker = $"{folder}.new";
            DurableFile.Replace(marker, []);
            File.Delete(marker);
        }
        foreach (var leftover in Directory.GetFiles(folder, $"{Path.GetFileName(file)}.*.tmp"))
            File.Delete(leftover);
    }
}
