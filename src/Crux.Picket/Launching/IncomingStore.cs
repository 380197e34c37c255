using System.Globalization;
using Crux.Picket.Disks;
using Crux.Picket.Linux;

namespace Crux.Picket.Launching;

/// <summary>
/// Copies that are being written and are no volumes yet, each in <c>API.INDEX@ID</c>. Such a folder is laid out like that of an
/// instance's volumes, and becomes it by a rename.
/// </summary>
/// <remarks>Thread-safe, if the caller serializes the calls for one api and index.</remarks>
internal sealed class IncomingStore(string root, Trash trash)
{
    private const string LockFile = ".lock", CompleteFile = ".complete-v1";

    private static readonly TimeSpan LockLimit = TimeSpan.FromSeconds(10), LockPause = TimeSpan.FromMilliseconds(5);

    public IEnumerable<IncomingCopy> All => Folders.Select(Describe).OfType<IncomingCopy>();

    public IEnumerable<uint> Users => Folders.Select(VolumeUser.Read).OfType<uint>();

    private IEnumerable<string> Folders => Directory.Exists(root) ? Directory.GetDirectories(root).Order(StringComparer.Ordinal) : [];

    public string FolderOf(string owner, ulong id) => Path.Combine(root, $"{owner}@{id}");

    /// <summary>Whether <see cref="Create"/> has finished.</summary>
    public bool Has(string owner, ulong id) => File.Exists(Path.Combine(FolderOf(owner, id), LockFile));

    public bool IsComplete(string owner, ulong id) => File.Exists(Path.Combine(FolderOf(owner, id), CompleteFile));

    /// <exception cref="InstanceRefusedException">The disk lacks the room.</exception>
    public void Create(VolumeChange change, uint user, bool setsOwners)
    {
        if (DiskRoom.Of(root) is { TotalBytes: > 0 } room && room.FreeBytes < change.Bytes)
            throw new InstanceRefusedException($"Its disk has {room.FreeBytes >> 20} MiB free, and the data needs {change.Bytes >> 20} MiB.");
        Discard(change.Owner, change.Id);
        Directory.CreateDirectory(root, Modes.Private);
        var folder = Directory.CreateDirectory(FolderOf(change.Owner, change.Id), Modes.Searchable).FullName;
        foreach (var name in change.Names)
        {
            var volume = Directory.CreateDirectory(Path.Combine(folder, name), Modes.Private).FullName;
            if (setsOwners)
                Libc.GiveTo(volume, user, user);
        }
        VolumeUser.Write(folder, user);
        File.WriteAllBytes(Path.Combine(folder, LockFile), []);
    }

    /// <summary>Returns the file that a writer must lock.</summary>
    public string OpenForWriting(string owner, ulong id) => Has(owner, id) && !IsComplete(owner, id)
        ? Path.Combine(FolderOf(owner, id), LockFile)
        : throw new InstanceRefusedException($"The incoming copy of {owner} is complete or gone.");

    public void Complete(string owner, ulong id)
    {
        if (!IsComplete(owner, id))
        {
            // A program may have outlived the launcher that started it.
            using var held = Libc.Open(OpenForWriting(owner, id), Libc.ReadOnly);
            for (var waited = TimeSpan.Zero; Libc.Flock(held, Libc.LockExclusive | Libc.LockNoWait) != 0; Poller.Wait([], LockPause))
            {
                if ((waited += LockPause) > LockLimit)
                    throw new InstanceRefusedException($"A program still writes to the incoming copy of {owner}.");
            }
            Libc.Flush(FolderOf(owner, id), wholeFileSystem: true);
            File.WriteAllBytes(Path.Combine(FolderOf(owner, id), CompleteFile), []);
        }
        Libc.Flush(FolderOf(owner, id));
    }

    /// <summary>Renames a complete copy to a folder that does not exist.</summary>
    public void MoveTo(string owner, ulong id, string target)
    {
        Directory.Move(FolderOf(owner, id), target);
        Libc.Flush(Path.GetDirectoryName(target)!);
        Libc.Flush(root);
        File.Delete(Path.Combine(target, LockFile));
        File.Delete(Path.Combine(target, CompleteFile));
    }

    public void Discard(string owner, ulong id)
    {
        try
        {
            trash.Add(FolderOf(owner, id));
        }
        catch (IOException)
        {
            // The copy may have filled the disk, so that not even the trash can be created.
            Trash.Delete(FolderOf(owner, id));
        }
    }

    private IncomingCopy? Describe(string folder) =>
        Path.GetFileName(folder).Split('@') is [var owner, var number] && ulong.TryParse(number, CultureInfo.InvariantCulture, out var id)
            ? new IncomingCopy { Owner = owner, Id = id, Complete = IsComplete(owner, id) }
            : null;
}
