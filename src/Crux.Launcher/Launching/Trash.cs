using System.Runtime.InteropServices;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>Removes directory trees in two steps: a rename at once, and the deletion later, outside the supervisor's loop.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class Trash(string root)
{
    private int _isDue = 1;

    public string Root => root;

    /// <summary>Deletes a tree at once, if it is there. Whatever is mounted in it stays.</summary>
    /// <exception cref="IOException">Something is left. The rest is deleted.</exception>
    public static void Delete(string tree)
    {
        if (RawFiles.Inspect(tree) is not ({ IsDirectory: true } or { IsLink: true }))
            return;
        var (isRoot, firstError) = (Libc.EffectiveUser() == 0, 0);
        TreeWalk.Run(tree, RemoveUnlessFilled, leave: (directory, name) =>
            Note(DirectoryEntries.Remove(directory, name))
        );
        if (firstError != 0)
            throw new IOException($"Can't remove all of {tree}: {Marshal.GetPInvokeErrorMessage(firstError)}.");

        bool RemoveUnlessFilled(SafeFileHandle directory, byte[] name)
        {
            // The kernel calls a mount point busy, and never "not empty". So none is entered, not even a bind mount of the same disk.
            var error = DirectoryEntries.Remove(directory, name);
            if (error is not (DirectoryEntries.NotEmpty or DirectoryEntries.Exists))
            {
                Note(error);
                return false;
            }
            // Without root, a read-only directory keeps its entries.
            if (!isRoot)
                DirectoryEntries.AllowOwner(directory, name);
            return true;
        }

        void Note(int error) => firstError = firstError != 0 || error == DirectoryEntries.Missing ? firstError : error;
    }

    /// <summary>Creates its folder while there is room. On a full disk, only a rename into an existing folder works.</summary>
    public void Prepare()
    {
        try
        {
            Directory.CreateDirectory(root, Modes.Private);
        }
        catch (IOException)
        {
            // Add tries again.
        }
    }

    public void Add(string directory)
    {
        if (!Directory.Exists(directory))
            return;
        Directory.Move(
            directory,
            Path.Combine(Directory.CreateDirectory(root, Modes.Private).FullName, Path.GetRandomFileName())
        );
        Retry();
    }

    /// <summary>Makes the next <see cref="Empty"/> also try what could not be deleted before.</summary>
    public void Retry() => Volatile.Write(ref _isDue, 1);

    /// <exception cref="IOException">A tree is left. The others are deleted.</exception>
    public void Empty()
    {
        if (Interlocked.Exchange(ref _isDue, 0) == 0 || !Directory.Exists(root))
            return;
        IOException? failure = null;
        foreach (var tree in Directory.GetDirectories(root))
        {
            try
            {
                Delete(tree);
            }
            catch (IOException problem)
            {
                failure = problem;
            }
        }
        if (failure is not null)
            throw failure;
    }
}
