using Crux.Linux;
using Crux.Plumbing;

namespace Crux.Node.Flock;

/// <summary>Keeps a second fulcrum off the state of a flock: each would undo what the other has on disk, and both would be one node in two places.</summary>
/// <remarks>The kernel lets go of it when the process ends, however it does.</remarks>
internal sealed class StateLock : IDisposable
{
    /// <summary>The file in the flock's directory; empty, and there for good.</summary>
    public const string FileName = "lock";

    private readonly FileStream _file;

    private StateLock(FileStream file) => _file = file;

    /// <summary>Takes it.</summary>
    /// <param name="directory">The flock's directory; it exists.</param>
    /// <exception cref="NodeStartException">Another process has it; the message says what to do.</exception>
    /// <exception cref="IOException">The disk refuses, or the directory may not be written.</exception>
    public static StateLock Take(string directory) => TryTake(Path.Combine(directory, FileName))
        ?? throw new NodeStartException($"Another fulcrum runs with the state in {directory}: stop it, or give this one a directory of its own with --state.");

    /// <summary>Takes the one at <paramref name="path"/>; null where another process has it.</summary>
    /// <exception cref="IOException">The disk refuses.</exception>
    public static StateLock? TryTake(string path)
    {
        try
        {
            var file = new FileStream(path, new FileStreamOptions
            {
                Mode = FileMode.OpenOrCreate, Access = FileAccess.ReadWrite, Share = FileShare.None, UnixCreateMode = DurableFile.OwnerOnly,
            });
            // .NET has done so already, unless it was told not to, as in fulcrum.
            if (Posix.TryLock(file.SafeFileHandle))
                return new StateLock(file);
            file.Dispose();
            return null;
        }
        catch (IOException problem) when (problem.HResult == Posix.WouldBlock)
        {
            return null;
        }
    }

    public void Dispose() => _file.Dispose();
}
