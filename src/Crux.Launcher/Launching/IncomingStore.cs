using System.Globalization;
using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Linux;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Launcher.Launching;

/// <summary>
/// Copies that are being written and are no volumes yet, each in <c>API.INDEX@ID</c>. Such a folder is laid out like that of an
/// instance's volumes, and becomes it by a rename.
/// </summary>
/// <remarks>Thread-safe, if the caller serializes the calls for one api and index.</remarks>
public sealed class IncomingStore(string root, Trash trash)
{
    private const string LockFile = ".lock",
        CompleteFile = ".complete-v1";

    /// <summary>A <see cref="VolumeChange"/> with the copy's mounts; and the mark of <see cref="VolumeChangeKind.Commit"/>.</summary>
    private const string MountsFile = ".mounts-v1",
        CommittedFile = ".committed-v1";

    private static readonly TimeSpan LockLimit = TimeSpan.FromSeconds(10),
        LockPause = TimeSpan.FromMilliseconds(5);

    public IEnumerable<IncomingCopy> All => Folders.Select(Describe).OfType<IncomingCopy>();

    public IEnumerable<uint> Users => Folders.Select(VolumeUser.Read).OfType<uint>();

    private IEnumerable<string> Folders =>
        Directory.Exists(root) ? Directory.GetDirectories(root).Order(StringComparer.Ordinal) : [];

    public string FolderOf(string owner, ulong id) => Path.Combine(root, $"{owner}@{id}");

    /// <summary>Whether <see cref="Create"/> has finished.</summary>
    public bool Has(string owner, ulong id) => File.Exists(Path.Combine(FolderOf(owner, id), LockFile));

    public bool IsComplete(string owner, ulong id) => File.Exists(Path.Combine(FolderOf(owner, id), CompleteFile));

    /// <exception cref="InstanceRefusedException">The disk lacks the room.</exception>
    public void Create(VolumeChange change, uint user, bool setsOwners)
    {
        if (DiskRoom.Of(root) is { TotalBytes: > 0 } room && room.FreeBytes < change.Bytes)
            throw new InstanceRefusedException(
                $"Its disk has {room.FreeBytes >> 20} MiB free, and the data needs {change.Bytes >> 20} MiB."
            );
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
        if (change.Mounts.Count > 0)
            DurableFile.Replace(
                Path.Combine(folder, MountsFile),
                new VolumeChange { Mounts = { change.Mounts } }.ToByteArray()
            );
        File.WriteAllBytes(Path.Combine(folder, LockFile), []);
    }

    /// <summary>Returns the file that a writer must lock.</summary>
    public string OpenForWriting(string owner, ulong id) =>
        Has(owner, id) && !IsComplete(owner, id)
            ? Path.Combine(FolderOf(owner, id), LockFile)
            : throw new InstanceRefusedException($"The incoming copy of {owner} is complete or gone.");

    /// <summary>Returns the file that a program must lock which fills mounts from a complete copy.</summary>
    public string OpenForReading(string owner, ulong id) =>
        Has(owner, id) && IsComplete(owner, id)
            ? Path.Combine(FolderOf(owner, id), LockFile)
            : throw new InstanceRefusedException($"The incoming copy of {owner} is not complete, or gone.");

    /// <summary>Null if there is none.</summary>
    public IncomingCopy? Find(string owner, ulong id) => Has(owner, id) ? Describe(FolderOf(owner, id)) : null;

    /// <summary>See <see cref="VolumeChangeKind.Commit"/>.</summary>
    public void SetCommitted(string owner, ulong id, bool isCommitted)
    {
        var path = Path.Combine(FolderOf(owner, id), CommittedFile);
        if (isCommitted)
            File.WriteAllBytes(path, []);
        else
            File.Delete(path);
        Libc.Flush(FolderOf(owner, id));
        Libc.Flush(root);
    }

    /// <summary>Leaves only the volumes in a copy whose mounts have their content. Returns whether it has any.</summary>
    public bool DropMounts(IncomingCopy copy)
    {
        var folder = FolderOf(copy.Owner, copy.Id);
        foreach (var name in copy.Mounts.Keys)
            trash.Add(Path.Combine(folder, name));
        return Directory.EnumerateDirectories(folder).Any();
    }

    public void Complete(string owner, ulong id)
    {
        if (!IsComplete(owner, id))
        {
            // A program may have outlived the launcher that started it.
            using var held = Libc.Open(OpenForWriting(owner, id), Libc.ReadOnly);
            for (
                var waited = TimeSpan.Zero;
                Libc.Flock(held, Libc.LockExclusive | Libc.LockNoWait) != 0;
                Poller.Wait([], LockPause)
            )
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
        foreach (var file in new[] { LockFile, CompleteFile, MountsFile, CommittedFile })
            File.Delete(Path.Combine(target, file));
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

    private IncomingCopy? Describe(string folder)
    {
        if (
            Path.GetFileName(folder).Split('@') is not [var owner, var number]
            || !ulong.TryParse(number, CultureInfo.InvariantCulture, out var id)
        )
            return null;

        var copy = new IncomingCopy
        {
            Owner = owner,
            Id = id,
            Complete = IsComplete(owner, id),
        };
        copy.Committed = DurableFile.IsThere(Path.Combine(folder, CommittedFile));
        try
        {
            var mounts = VolumeChange.Parser.ParseFrom(File.ReadAllBytes(Path.Combine(folder, MountsFile))).Mounts;
            // One whose folder is gone has got its content.
            copy.Mounts.Add(mounts.Where(it => Directory.Exists(Path.Combine(folder, it.Key))).ToDictionary());
        }
        catch (Exception problem) when (problem is FileNotFoundException or DirectoryNotFoundException)
        {
            // It has no mounts, or has just been discarded.
        }
        return copy;
    }
}
