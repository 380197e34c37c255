using Crux.Contracts.Instances;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>Writes the folder of a <c>files</c> line, which <see cref="FolderRules"/> has accepted.</summary>
internal static class FolderWriter
{
    /// <summary>Replaces <paramref name="target"/>. No process of the instance may be running.</summary>
    /// <param name="owner">Null for the launcher's own user.</param>
    /// <param name="added">Further mode bits of each file.</param>
    public static void Write(FolderSpec folder, string target, uint? owner, UnixFileMode added)
    {
        // Always anew, because a power loss may have left empty files.
        Trash.Delete(target);
        Directory.CreateDirectory(target);
        foreach (var entry in folder.Entries)
        {
            var path = Path.Join(target, entry.Path);
            if (entry.HasLink)
                File.CreateSymbolicLink(path, entry.Link);
            else if (entry.HasDirectory)
                Directory.CreateDirectory(path);
            else
                WriteFile(path, entry, added);
        }
        if (owner is not { } user)
            return;
        foreach (var path in folder.Entries.Select(entry => Path.Join(target, entry.Path)).Append(target))
            Libc.GiveTo(path, user, user);
    }

    private static void WriteFile(string path, FolderEntry entry, UnixFileMode added)
    {
        using var file = Libc.Open(path, Libc.WriteOnly | Libc.Create);
        RandomAccess.Write(file, entry.Content.Span, 0);
        File.SetUnixFileMode(file, added | (entry.Executable ? Modes.Runnable : Modes.Readable));
    }
}
