using Crux.Linux;

namespace Crux.Plumbing;

/// <summary>
/// Writes small files whole or not at all: to a temporary file beside the target, flushed, renamed over it, and the directory
/// flushed. After a crash at any point the old content or the new one is there, never a part.
/// </summary>
public static class DurableFile
{
    /// <summary>What holds a secret is for its owner alone.</summary>
    public const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>The rights that nobody else may have on such a file.</summary>
    public const UnixFileMode Others = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>Puts <paramref name="content"/> at <paramref name="path"/>, replacing what is there, mode 0600.</summary>
    /// <exception cref="IOException">The disk refuses, or the directory may not be written; what was at <paramref name="path"/> is as it was.</exception>
    public static void Replace(string path, ReadOnlySpan<byte> content) => Write(path, content, overwrite: true);

    /// <summary>Puts <paramref name="content"/> at <paramref name="path"/>, mode 0600; a file that is there already stays and is an error.</summary>
    /// <exception cref="IOException">Something is there already, the disk refuses, or the directory may not be written.</exception>
    public static void Create(string path, ReadOnlySpan<byte> content) => Write(path, content, overwrite: false);

    /// <summary>Whether a file is there. Throws where that can't be told: a caller that took an unreadable file for a missing one would overwrite it.</summary>
    /// <exception cref="IOException">Nobody can say: the disk does not answer.</exception>
    /// <exception cref="UnauthorizedAccessException">Nobody can say: a directory on the way may not be searched.</exception>
    public static bool IsThere(string path)
    {
        try
        {
            File.GetAttributes(path);
            return true;
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return false;
        }
    }

    /// <summary>Puts what was written to <paramref name="file"/> on disk, or says that it is not there.</summary>
    /// <param name="file">Open for writing.</param>
    /// <param name="path">What to call it in an error.</param>
    /// <exception cref="IOException">The disk refuses.</exception>
    public static void Flush(FileStream file, string path)
    {
        ArgumentNullException.ThrowIfNull(file);
        file.Flush();
        Posix.Flush(file.SafeFileHandle, path);
    }

    private static void Write(string path, ReadOnlySpan<byte> content, bool overwrite)
    {
        var full = Path.GetFullPath(path);
        var directory = Path.GetDirectoryName(full) ?? throw new IOException($"{path} is a directory: name a file in it.");
        if (!overwrite && File.Exists(full))
            throw new IOException($"{path} is there already: move it away first, or choose another name.");
        var temporary = $"{full}.{Path.GetRandomFileName()}.tmp";
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            UnixCreateMode = OwnerOnly,
        };
        try
        {
            using (var file = new FileStream(temporary, options))
            {
                // A strict umask may only take rights away; this asserts the mode whatever it is.
                File.SetUnixFileMode(file.SafeFileHandle, OwnerOnly);
                DemandPrivacy(path, File.GetUnixFileMode(file.SafeFileHandle));
                file.Write(content);
                Flush(file, path);
            }
            // .NET looks whether the name is free, and then renames: of two at once both would succeed.
            if (!overwrite && Posix.TryLink(temporary, full))
                Discard(temporary);
            else
                File.Move(temporary, full, overwrite);
        }
        catch (UnauthorizedAccessException refused)
        {
            // A directory that was taken away from a running node is a disk that refuses: one kind of failure for those who try again.
            Discard(temporary);
            throw new IOException(refused.Message, refused);
        }
        catch
        {
            Discard(temporary);
            throw;
        }
        Posix.FlushDirectory(directory);
    }

    /// <summary>Refuses a file that others may open: a FAT disk takes a mode, and forgets it without a word.</summary>
    /// <param name="path">Where the file is to be.</param>
    /// <param name="mode">What became of <see cref="OwnerOnly"/>.</param>
    /// <exception cref="IOException">Others have rights on it.</exception>
    internal static void DemandPrivacy(string path, UnixFileMode mode)
    {
        if ((mode & Others) != 0)
            throw new IOException($"The disk under {path} keeps no permissions, as FAT does, and others could read the file: put it on another disk, or mount this one for you alone (-o uid=USER,umask=077).");
    }

    // What refuses the file may refuse this too, and the first refusal is the one to tell of. The next start clears what is left.
    private static void Discard(string temporary)
    {
        try
        {
            File.Delete(temporary);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
        }
    }
}
