using System.Runtime.InteropServices;
using Crux.Linux;
using Crux.Plumbing;

namespace Crux.Store.Storage;

/// <summary>A log file on disk.</summary>
internal sealed class DiskLogFile(string path) : ILogFile
{
    private const int DontNeed = 4,
        Interrupted = 4;

    public string Path => path;

    public byte[]? Read() => DurableFile.IsThere(path) ? File.ReadAllBytes(path) : null;

    /// <summary>The free space on the file's disk; null if the file system does not tell.</summary>
    public long? ReadFreeBytes()
    {
        try
        {
            var disk = new DriveInfo(System.IO.Path.GetFullPath(path));
            return disk.TotalSize > 0 ? disk.AvailableFreeSpace : null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Drops the file from the page cache, so that the next read tests the disk.</summary>
    public void Evict()
    {
        if (!File.Exists(path))
            return;
        using var file = File.OpenHandle(path, share: FileShare.ReadWrite);
        _ = DiskSyscalls.Advise(file, 0, 0, DontNeed);
    }

    // Opened for each write, so that a keeper whose file was deleted stops acknowledging entries at once.
    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(file, bytes, offset);
        // It flushes all that is needed to read the bytes back, the file's size included, and spares a write for the time of the change.
        while (DiskSyscalls.FlushData(file) != 0)
        {
            if (Marshal.GetLastPInvokeError() != Interrupted)
                throw new IOException($"{path} can't be flushed: {Marshal.GetLastPInvokeErrorMessage()}.");
        }
    }

    public void Replace(ReadOnlySpan<byte> content)
    {
        DurableFolder.Prepare(path);
        DurableFile.Replace(path, content);
    }

    /// <summary>Keeps a damaged file for inspection, and returns its new path.</summary>
    public string SetAside()
    {
        var target = $"{path}.damaged";
        File.Move(path, target, overwrite: true);
        return target;
    }
}
