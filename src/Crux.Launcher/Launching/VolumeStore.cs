using System.Globalization;
using Crux.Contracts.Instances;
using Crux.Linux;
using Crux.Plumbing;

namespace Crux.Launcher.Launching;

/// <summary>The volumes of a node, in <c>API.INDEX/NAME</c>. Their uids start at the one in <c>API.INDEX/.uid-v1</c>. An instance runs under those, or gets a mapped mount.</summary>
/// <remarks>Thread-safe, if the caller serializes the calls for one api and index.</remarks>
public sealed class VolumeStore(string root)
{
    /// <summary>A directory beside the volumes that is still being filled.</summary>
    internal const string Unfinished = ".new";

    /// <summary>Followed by the seal's id. The file is empty, so that a full disk can take it.</summary>
    private const string SealFile = ".sealed-v1-";

    /// <summary>Ends the name of an owner's folder while a copy takes its place.</summary>
    private const string Replaced = "@replaced-v1";

    private readonly Lock _gate = new();
    private readonly HashSet<VolumeId> _unconfirmed = [];
    private readonly Dictionary<string, long> _sizes = [];
    private List<VolumeStatus>? _listed;
    private List<IncomingCopy>? _incoming;

    // Its own, because the volumes may be on another file system.
    public Trash Trash { get; } = new(Path.Combine(root, ".trash"));

    public MountedFolders Mounted { get; } = new();

    public IncomingStore Incoming => new(Path.Combine(root, ".incoming"), Trash);

    public IReadOnlyList<IncomingCopy> AllIncoming
    {
        get
        {
            lock (_gate)
                return _incoming ??= [.. Incoming.All];
        }
    }

    public IReadOnlyList<VolumeStatus> All
    {
        get
        {
            lock (_gate)
                return _listed ??= [
                    .. Owners
                        .SelectMany(ListOf)
                        .Where(volume => VolumeId.TryParse(volume.Id, out var id) && !_unconfirmed.Contains(id))
                        .OrderBy(volume => volume.Id, StringComparer.Ordinal),
                ];
        }
    }

    public IEnumerable<uint> Users => Incoming.Users.Concat(Owners.Select(UserOf).OfType<uint>());

    private IEnumerable<string> Owners =>
        new DirectoryInfo(root)
            .GetDirectories()
            .Select(folder => folder.Name)
            .Where(name => VolumeId.TryParse($"{name}.any", out _));

    /// <exception cref="InstanceRefusedException">They are not safe as file names.</exception>
    public static void DemandNames(string owner, IEnumerable<string> names)
    {
        if (!names.Append("any").All(name => VolumeId.TryParse($"{owner}.{name}", out var id) && id.Owner == owner))
            throw new InstanceRefusedException("That is not the name of a volume. See 'crux volume ls'.");
    }

    /// <summary>Fails while a restore has begun to exchange any of this storage, which may then be half old and half new.</summary>
    /// <exception cref="InstanceRefusedException">One has.</exception>
    public void DemandSettled(IEnumerable<string> owners, IEnumerable<string> paths)
    {
        if (
            Incoming.All.FirstOrDefault(copy => copy.Committed && StorageUse.Of(copy).Overlaps(owners, paths)) is
            { } restore
        )
            throw new InstanceRefusedException(
                $"The restore of {restore.Owner} is not finished. If that lasts, see this node's log."
            );
    }

    public string PathOf(VolumeId id) => Path.Combine(root, id.Owner, id.Name);

    public string FolderOf(string owner) => Path.Combine(root, owner);

    public uint? UserOf(string owner) =>
        Mounted.Find(owner) is { } mounted ? mounted.User : VolumeUser.Read(FolderOf(owner));

    /// <summary>Whether the owner's folder is the content of a replicated file system.</summary>
    public bool IsMounted(string owner) => Mounted.Find(owner) is not null;

    /// <summary>Whether the owner has a folder on the node's own disk that instances may use.</summary>
    public bool HasPlain(string owner) => !IsMounted(owner) && UserOf(owner) is not null && SealOf(owner) == 0;

    /// <summary>The volumes in a folder.</summary>
    public static List<string> NamesIn(string folder) =>
        [.. new DirectoryInfo(folder).GetDirectories().Select(it => it.Name).Where(name => name[0] != '.')];

    /// <summary>0 if the volumes have none.</summary>
    public ulong SealOf(string owner) =>
        SealFilesOf(owner)
            .Select(path =>
                ulong.TryParse(Path.GetFileName(path)[SealFile.Length..], CultureInfo.InvariantCulture, out var id)
                    ? id
                    : 0
            )
            .FirstOrDefault();

    /// <summary>Creates a volume on disk. Returns false if it exists.</summary>
    /// <param name="prepare">Sets the owner and the mode of the new directory.</param>
    /// <exception cref="InstanceRefusedException">No instance may have the volume now.</exception>
    public bool Create(VolumeId id, uint user, Action<string> prepare)
    {
        // Whatever the node believes, as after a reboot with an old share: what it wrote here would be lost.
        if (SealOf(id.Owner) != 0)
            throw new InstanceRefusedException(
                $"The volume {id} is moving to another node, or has moved. See 'crux volume ls'."
            );
        var parent = Directory.CreateDirectory(Path.Combine(root, id.Owner), Modes.Searchable).FullName;
        if (UserOf(id.Owner) != user)
        {
            VolumeUser.Write(parent, user);
            Mounted.Reread(id.Owner);
        }
        if (DurableFile.IsThere(PathOf(id)))
            return false;
        var fresh = Directory.CreateDirectory(Path.Combine(parent, Unfinished), Modes.Private).FullName;
        prepare(fresh);
        lock (_gate)
            _unconfirmed.Add(id);
        Directory.Move(fresh, PathOf(id));
        Libc.Flush(parent);
        Mounted.Reread(id.Owner);
        Libc.Flush(root);
        return true;
    }

    /// <summary>Makes <see cref="All"/> show a volume. Call it once its instance has started: a failed start removes a new volume again.</summary>
    public void Confirm(VolumeId id)
    {
        lock (_gate)
        {
            _unconfirmed.Remove(id);
            _listed = null;
        }
    }

    public void Remove(VolumeId id)
    {
        if (!Directory.Exists(PathOf(id)))
        {
            // The cached list may still have it.
            Confirm(id);
            return;
        }
        if (Mounted.Find(id.Owner) is { } mounted)
        {
            RemoveMounted(id, mounted);
            return;
        }
        var removed = ListOf(id.Owner).Count() == 1 ? Path.Combine(root, id.Owner) : PathOf(id);
        lock (_gate)
        {
            Trash.Add(removed);
            _sizes.Remove(id.ToString());
            Confirm(id);
        }
        Libc.Flush(Path.GetDirectoryName(removed)!);
    }

    /// <summary>Call it only while no instance has the volumes.</summary>
    public void Seal(string owner, ulong id)
    {
        var path = Path.Combine(FolderOf(owner), $"{SealFile}{id}");
        File.WriteAllBytes(path, []);
        foreach (var earlier in SealFilesOf(owner).Where(other => other != path))
            File.Delete(earlier);
        Libc.Flush(FolderOf(owner));
    }

    public void Unseal(string owner, ulong id)
    {
        if (SealOf(owner) != id)
            return;
        File.Delete(Path.Combine(FolderOf(owner), $"{SealFile}{id}"));
        Libc.Flush(FolderOf(owner));
    }

    public void Expire(string owner, ulong id)
    {
        if (SealOf(owner) == id)
            RemoveAll(owner);
    }

    /// <summary>Makes a copy the owner's volumes. After a crash at any point and <see cref="Recover"/>, they are the old or the new ones.</summary>
    /// <param name="replacesUnsealed">The caller has made sure that no instance has the present volumes.</param>
    /// <exception cref="InstanceRefusedException">The copy is not complete, or volumes without a seal are in its way.</exception>
    public void Activate(string owner, ulong id, bool replacesUnsealed = false)
    {
        if (!Incoming.Has(owner, id))
            return;
        if (!Incoming.IsComplete(owner, id))
            throw new InstanceRefusedException($"The incoming copy of {owner} is not complete.");
        if (!replacesUnsealed && Directory.Exists(FolderOf(owner)) && SealOf(owner) == 0 && ListOf(owner).Any())
            throw new InstanceRefusedException(
                $"This node has other volumes of {owner}. Delete them with 'crux volume rm'."
            );

        lock (_gate)
        {
            EndExchange(owner);
            try
            {
                // Not into the trash, which is emptied at any time. Not every file system can exchange two names in one call.
                if (Directory.Exists(FolderOf(owner)))
                    Directory.Move(FolderOf(owner), FolderOf(owner) + Replaced);
                Incoming.MoveTo(owner, id, FolderOf(owner));
                ForgetSizes(owner);
            }
            finally
            {
                EndExchange(owner);
                Refresh();
            }
        }
    }

    /// <summary>Ends each <see cref="Activate"/> that a crash has cut short. Call it before any volume is listed or used.</summary>
    public void Recover()
    {
        foreach (var folder in Directory.GetDirectories(root, $"*{Replaced}"))
            EndExchange(Path.GetFileName(folder)[..^Replaced.Length]);
    }

    public void NoteSize(string id, long bytes)
    {
        lock (_gate)
        {
            _sizes[id] = bytes;
            _listed = _listed?.ConvertAll(volume =>
                volume.Id == id ? new VolumeStatus(volume) { Bytes = bytes } : volume
            );
        }
    }

    /// <summary>Has the lists read from disk again.</summary>
    public void Refresh()
    {
        lock (_gate)
        {
            _listed = null;
            _incoming = null;
        }
    }

    // The folder itself stays, because it is a mount point. A rename can't leave its mount, so this goes through the other one.
    private void RemoveMounted(VolumeId id, MountedFolders.Entry mounted)
    {
        if (mounted is not { Content: { } content, Trash: { } trash })
            return;
        trash.Add(Path.Combine(content, id.Name));
        Libc.Flush(content);
        Mounted.Reread(id.Owner);
        lock (_gate)
        {
            _sizes.Remove(id.ToString());
            Confirm(id);
        }
        trash.Empty();
    }

    private string[] SealFilesOf(string owner) =>
        !IsMounted(owner) && Directory.Exists(FolderOf(owner))
            ? Directory.GetFiles(FolderOf(owner), $"{SealFile}*")
            : [];

    // The old volumes go only if the new ones are in their place, and on disk.
    private void EndExchange(string owner)
    {
        var old = FolderOf(owner) + Replaced;
        if (!Directory.Exists(old))
            return;

        Libc.Flush(root);
        if (DurableFile.IsThere(FolderOf(owner)))
            Trash.Add(old);
        else
            Directory.Move(old, FolderOf(owner));
        Libc.Flush(root);
    }

    private void RemoveAll(string owner)
    {
        lock (_gate)
        {
            Trash.Add(FolderOf(owner));
            ForgetSizes(owner);
        }
        Libc.Flush(root);
    }

    private void ForgetSizes(string owner)
    {
        foreach (var id in _sizes.Keys.Where(id => id.StartsWith($"{owner}.", StringComparison.Ordinal)).ToList())
            _sizes.Remove(id);
    }

    private IEnumerable<VolumeStatus> ListOf(string owner)
    {
        var seal = SealOf(owner);
        // A copy's mount point may have been removed just now.
        var names = Mounted.Find(owner)?.Names ?? (Directory.Exists(FolderOf(owner)) ? NamesIn(FolderOf(owner)) : []);
        foreach (var name in names)
        {
            var volume = new VolumeStatus
            {
                Id = $"{owner}.{name}",
                Path = Path.Combine(FolderOf(owner), name),
                Seal = seal,
            };
            lock (_gate)
            {
                if (_sizes.TryGetValue(volume.Id, out var bytes))
                    volume.Bytes = bytes;
            }
            yield return volume;
        }
    }
}
