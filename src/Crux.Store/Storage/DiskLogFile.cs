using Crux.Node.Security;

namespace Crux.Store.Storage;

/// <summary>A log file on disk.</summary>
internal sealed class DiskLogFile(string path) : ILogFile
{
    public string Path => path;

    public byte[]? Read() => DurableFile.IsThere(path) ? File.ReadAllBytes(path) : null;

    // Opened for each write, so that a keeper whose file was deleted stops acknowledging entries at once.
    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        file.Position = offset;
        file.Write(bytes);
        DurableFile.Flush(file, path);
    }

    public void Replace(ReadOnlySpan<byte> content)
    {
        DurableFolder.Prepare(path);
        DurableFile.Replace(path, content);
    }

    /// <summary>The other logs in this one's folder; none if the folder can't be read.</summary>
    public string[] FindOthers()
    {
        try
        {
            return [.. Directory.GetFiles(System.IO.Path.GetDirectoryName(path)!, "*.log").Where(other => other != path)];
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Keeps a damaged file for inspection, and returns its new path.</summary>
    public string SetAside()
    {
        var target = $"{path}.damaged";
        File.Move(path, target, overwrite: true);
        return target;
    }
}
