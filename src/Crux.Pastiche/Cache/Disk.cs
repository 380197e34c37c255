using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Pastiche.Cache;

/// <summary>The file operations that large files need.</summary>
internal static class Disk
{
    private const UnixFileMode DirectoryMode =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;
    private const int WritebackBytes = 8 << 20;
    private const uint StartWriting = 2;

    /// <summary>Makes a directory and its parents durably, and returns its path.</summary>
    public static string MakeDirectory(string path)
    {
        if (Directory.Exists(path))
            return path;
        var parent = MakeDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        Directory.CreateDirectory(path, DirectoryMode);
        Posix.FlushDirectory(parent);
        return path;
    }

    public static FileInfo[] List(string directory) =>
        Directory.Exists(directory) ? new DirectoryInfo(directory).GetFiles() : [];

    /// <summary>Creates a file with its space allocated, so that a full disk fails before the transfer.</summary>
    public static SafeFileHandle Create(string path, long sizeBytes)
    {
        MakeDirectory(Path.GetDirectoryName(path)!);
        return File.OpenHandle(path, FileMode.Create, FileAccess.ReadWrite, Shared, preallocationSize: sizeBytes);
    }

    /// <summary>Null if the file is missing or forbidden.</summary>
    public static SafeFileHandle? TryOpen(string path, FileAccess access = FileAccess.Read)
    {
        try
        {
            return File.OpenHandle(path, FileMode.Open, access, Shared);
        }
        catch (Exception problem)
            when (problem is FileNotFoundException or DirectoryNotFoundException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Keeps a large file's blocks until the handle closes, so that its deletion is quick. Null if there is no such file.</summary>
    public static SafeFileHandle? TryHold(string path) => File.Exists(path) ? TryOpen(path) : null;

    /// <summary>Whether the file is known to be gone. <see cref="File.Exists"/> is also false in a forbidden directory.</summary>
    public static bool IsMissing(string path)
    {
        try
        {
            _ = File.GetAttributes(path);
            return false;
        }
        catch (Exception problem) when (PasticheFault.IsOfDisk(problem))
        {
            return problem is FileNotFoundException or DirectoryNotFoundException;
        }
    }

    /// <summary>Fills the buffer; false if the file ends early or can't be read.</summary>
    public static bool TryRead(SafeFileHandle file, Span<byte> buffer, long offset)
    {
        try
        {
            while (!buffer.IsEmpty && RandomAccess.Read(file, buffer, offset) is > 0 and var read)
            {
                buffer = buffer[read..];
                offset += read;
            }
            return buffer.IsEmpty;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Writes, and has the kernel start on the disk every few megabytes. The final flush is then short, and does not hold up the flushes of group info.</summary>
    public static void Write(SafeFileHandle file, ReadOnlySpan<byte> bytes, long offset)
    {
        RandomAccess.Write(file, bytes, offset);
        if ((offset + bytes.Length) / WritebackBytes > offset / WritebackBytes)
            _ = DiskSyscalls.SyncFileRange(file, 0, 0, StartWriting);
    }

    public static void TryDelete(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception problem) when (PasticheFault.IsOfDisk(problem))
        {
            // Its directory is missing, or the disk is read-only.
        }
    }

    /// <summary>Runs long disk work on its own thread, because the pool's few threads also serve the flock.</summary>
    public static Task RunAsync(Action work) =>
        RunAsync(() =>
        {
            work();
            return true;
        });

    /// <inheritdoc cref="RunAsync(Action)"/>
    public static Task<T> RunAsync<T>(Func<T> work)
    {
        var done = new TaskCompletionSource<T>();
        DiskThreads.Start(() =>
        {
            try
            {
                done.SetResult(work());
            }
            catch (Exception problem)
            {
                done.SetException(problem);
            }
        });
        return done.Task;
    }
}
