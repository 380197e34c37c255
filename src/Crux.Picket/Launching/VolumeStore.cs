using System.Globalization;
using System.Text;
using Crux.Node.Security;
using Crux.Picket.Linux;

namespace Crux.Picket.Launching;

/// <summary>The volumes of a node, in <c>API.INDEX/NAME</c>. Each instance of that api and index runs under the uid in <c>API.INDEX/.uid-v1</c>, so no file needs a new owner.</summary>
/// <remarks>Thread-safe, if the caller serializes the calls for one api and index.</remarks>
internal sealed class VolumeStore(string root)
{
    private const string UserFile = ".uid-v1";

    private readonly Lock _gate = new();
    private readonly HashSet<VolumeId> _unconfirmed = [];
    private List<VolumeStatus>? _listed;

    // Its own, because the volumes may be on another file system.
    public Trash Trash { get; } = new(Path.Combine(root, ".trash"));

    public IReadOnlyList<VolumeStatus> All
    {
        get
        {
            lock (_gate)
                return _listed ??= [.. Owners.SelectMany(ListOf).Where(volume => VolumeId.TryParse(volume.Id, out var id) && !_unconfirmed.Contains(id)).OrderBy(volume => volume.Id, StringComparer.Ordinal)];
        }
    }

    public IEnumerable<uint> Users => Owners.Select(UserOf).OfType<uint>();

    private IEnumerable<string> Owners => new DirectoryInfo(root).GetDirectories().Select(folder => folder.Name).Where(name => VolumeId.TryParse($"{name}.any", out _));

    /// <summary>Null for a spec without volumes.</summary>
    public static string? OwnerOf(InstanceSpec spec) => spec.Volumes is [var first, ..] ? VolumeId.Of(spec, first).Owner : null;

    public string PathOf(VolumeId id) => Path.Combine(root, id.Owner, id.Name);

    public uint? UserOf(string owner) => Path.Combine(root, owner, UserFile) is var path && DurableFile.IsThere(path) && uint.TryParse(File.ReadAllText(path), CultureInfo.InvariantCulture, out var user) ? user : null;

    /// <summary>Creates a volume on disk. Returns false if it exists.</summary>
    /// <param name="prepare">Sets the owner and the mode of the new directory.</param>
    public bool Create(VolumeId id, uint user, Action<string> prepare)
    {
        var parent = Directory.CreateDirectory(Path.Combine(root, id.Owner), Modes.Searchable).FullName;
        if (UserOf(id.Owner) != user)
            DurableFile.Replace(Path.Combine(parent, UserFile), Encoding.ASCII.GetBytes($"{user}\n"));
        if (DurableFile.IsThere(PathOf(id)))
            return false;
        var fresh = Directory.CreateDirectory(Path.Combine(parent, ".new"), Modes.Private).FullName;
        prepare(fresh);
        lock (_gate)
            _unconfirmed.Add(id);
        Directory.Move(fresh, PathOf(id));
        Libc.Flush(parent);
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
        var removed = ListOf(id.Owner).Count() == 1 ? Path.Combine(root, id.Owner) : PathOf(id);
        lock (_gate)
        {
            Trash.Add(removed);
            Confirm(id);
        }
        Libc.Flush(Path.GetDirectoryName(removed)!);
    }

    private IEnumerable<VolumeStatus> ListOf(string owner) =>
        Directory.GetDirectories(Path.Combine(root, owner)).Select(path => new VolumeStatus { Id = $"{owner}.{Path.GetFileName(path)}", Path = path });
}
