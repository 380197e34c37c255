using System.Formats.Tar;
using Crux.Linux;

namespace Crux.Plumbing.Copying;

/// <summary>Creates single entries of an archive. Each but a folder appears by rename, so it is there whole or not at all.</summary>
internal sealed class EntryWriter(CopyOwners owners)
{
    private const int BufferBytes = 256 << 10;
    private const UnixFileMode OwnerRights = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly byte[] _buffer = new byte[BufferBytes];

    /// <summary>Creates a folder unless it is there. Its owner can write to it until <see cref="FinishFolder"/>.</summary>
    public void BeginFolder(OpenFolder folder, string name, TarEntry entry)
    {
        if (folder.Inspect(name) is { IsDirectory: false })
            throw new IOException($"A folder can't replace the file or link {folder.ShownOf(name)}. Remove it first.");
        folder.CreateFolder(name);
        SetOwner(folder, name, entry);
        folder.SetMode(name, entry.Mode | OwnerRights);
    }

    public static void FinishFolder(OpenFolder folder, UnixFileMode mode, DateTime modified)
    {
        folder.SetTime(".", modified);
        folder.Flush();
        folder.SetMode(".", mode);
    }

    public void WriteFile(OpenFolder folder, string name, TarEntry entry) => Replace(folder, name, temporary =>
        {
            using var unnamed = folder.TryCreateUnnamed();
            using var file = unnamed ?? folder.CreateFile(temporary);
            Fill(file, entry, folder.ShownOf(name));
            if (unnamed is not null)
                folder.Name(unnamed, temporary);
            Describe(folder, temporary, entry);
        });

    public void WritePipe(OpenFolder folder, string name, TarEntry entry) => Replace(folder, name, temporary =>
        {
            folder.CreatePipe(temporary);
            Describe(folder, temporary, entry);
        });

    public void WriteLink(OpenFolder folder, string name, TarEntry entry) => Replace(folder, name, temporary =>
        {
            folder.CreateLink(temporary, entry.LinkName);
            Describe(folder, temporary, entry);
        });

    public static void WriteHardLink(OpenFolder folder, string name, OpenFolder other, string existing) =>
        Replace(folder, name, temporary => folder.CreateHardLink(temporary, other, existing));

    private static void Replace(OpenFolder folder, string name, Action<string> create)
    {
        var found = folder.Inspect(name);
        if (found is { IsDirectory: true })
            throw new IOException($"A file can't replace the folder {folder.ShownOf(name)}. Remove it first.");
        // From outside the instance's namespace the rename would succeed, and silently take the mount away.
        if (found is { IsMounted: true })
            throw new IOException(
                $"{folder.ShownOf(name)} is a mount, so it can't be replaced. Change its source, or write into it with 'crux exec -i'."
            );
        var temporary = $".crux-cp-{Guid.NewGuid():N}";
        try
        {
            create(temporary);
            folder.Rename(temporary, name);
        }
        catch (IOException problem) when (problem.Message.Contains(temporary, StringComparison.Ordinal))
        {
            throw new IOException(problem.Message.Replace(temporary, name, StringComparison.Ordinal));
        }
        finally
        {
            // Also after the rename, which leaves both names if they are hard links of one file.
            folder.TryDelete(temporary);
        }
    }

    private void Fill(FileStream file, TarEntry entry, string shown)
    {
        for (var left = entry.Length; left > 0; )
        {
            var part = _buffer.AsSpan(0, (int)Math.Min(left, _buffer.Length));
            entry.DataStream!.ReadExactly(part);
            left -= part.Length;
            try
            {
                file.Write(part);
            }
            catch (IOException problem)
            {
                throw new IOException($"Can't write {shown}: {problem.Message.TrimEnd('.')}.");
            }
        }
        Posix.Flush(file.SafeFileHandle, shown);
    }

    // A new owner clears the setuid bit, so the mode comes second.
    private void Describe(OpenFolder folder, string name, TarEntry entry)
    {
        SetOwner(folder, name, entry);
        if (entry.EntryType != TarEntryType.SymbolicLink)
            folder.SetMode(name, owners.ModeOf(entry));
        folder.SetTime(name, entry.ModificationTime.UtcDateTime);
    }

    private void SetOwner(OpenFolder folder, string name, TarEntry entry)
    {
        if (owners.OwnerOf(entry) is var (user, group))
            folder.SetOwner(name, user, group);
    }
}
