using System.Security.Cryptography;
using Crux.Contracts.Files;
using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Linux;
using Crux.Plumbing.Archives;

namespace Crux.Launcher.Launching;

/// <summary>The unpacked artifacts, each in a directory named for its checksum. A directory appears complete or not at all.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class ArtifactStore(string root)
{
    /// <summary>A longer archive is refused.</summary>
    public const long MaxArchiveBytes = 64L << 30;

    /// <summary>An artifact that no instance has used for this long is removed.</summary>
    public static readonly TimeSpan KeepUnused = TimeSpan.FromHours(24);

    private const string Partial = ".partial";

    private readonly KeyedLock _locks = new();

    /// <summary>The paths of the complete ones.</summary>
    public IEnumerable<string> All =>
        Directory.GetDirectories(root).Where(path => !path.EndsWith(Partial, StringComparison.Ordinal));

    /// <summary>They are beside the artifacts.</summary>
    public LayerStore Layers { get; } = new(root + "-layers1");

    /// <summary>Where the artifact of <paramref name="spec"/> may be. An image has a place for each format, the layered one first.</summary>
    public string[] PlacesOf(InstanceSpec spec)
    {
        string[] prefixes =
            spec.Artifact.Length == 0 ? []
            : spec.Image ? [ImageFolder.LayeredPrefix, ImageFolder.FlatPrefix]
            : [""];
        var kind = spec.Container is { LikeDocker: true } ? ImageFolder.Exact : "";
        return Array.ConvertAll(prefixes, prefix =>
            Path.Combine(root, prefix + kind + Checksum.Parse(spec.Artifact).Hex)
        );
    }

    /// <summary>Where the artifact of <paramref name="spec"/> is once it is unpacked; null if it has none.</summary>
    public string? PathOf(InstanceSpec spec) =>
        PlacesOf(spec) switch
        {
            [var layered, var flat] => Directory.Exists(layered) ? layered : flat,
            var places => places.FirstOrDefault(),
        };

    /// <summary>Where the archive of a folder is once it is unpacked.</summary>
    public string PathOf(FolderSpec folder) => PathOf(SpecOf(folder))!;

    /// <summary>The places of its artifact and of its folders.</summary>
    public IEnumerable<string> NeededBy(InstanceSpec spec) =>
        PlacesOf(spec).Concat(spec.ArchivedFolders.Select(PathOf));

    /// <summary>Unpacks the archives of its folders, unless they are there.</summary>
    /// <param name="fileAt">Reads one of the instance's files, by its place among them.</param>
    public void EnsureFolders(InstanceSpec spec, Func<int, IEnumerable<ReadOnlyMemory<byte>>> fileAt)
    {
        foreach (var (index, folder) in spec.ArchivedFolders.Index())
            Ensure(SpecOf(folder), fileAt(1 + spec.Layers.Count + index), isFolder: true);
    }

    /// <summary>The directories that an artifact needs: its own, and those of its shared layers.</summary>
    public IEnumerable<string> TreesOf(string path)
    {
        try
        {
            return [path, .. ImageFolder.LayersOf(path).Select(Layers.PathOf)];
        }
        catch (IOException)
        {
            // It was removed meanwhile.
            return [path];
        }
    }

    /// <summary>Unpacks the artifact unless it is there. <paramref name="archive"/> is enumerated only if it is needed, and again for each layer of an image.</summary>
    /// <param name="isFolder">Whether a container gets it as a read-only mount.</param>
    /// <exception cref="InstanceRefusedException">The bytes don't match the checksum.</exception>
    public void Ensure(InstanceSpec spec, IEnumerable<ReadOnlyMemory<byte>> archive, bool isFolder = false)
    {
        if (PlacesOf(spec) is not [var first, ..] places)
            return;
        using IDisposable? held = _locks.Enter(first),
            second = spec.Image ? _locks.Enter(places[1]) : null;
        if (!places.Any(Directory.Exists))
            Unpack(spec, archive, spec.Image && !Layers.Works() ? places[1] : first, isFolder);
        Directory.SetLastWriteTimeUtc(PathOf(spec)!, DateTime.UtcNow);
    }

    /// <summary>Removes an artifact unless it is being unpacked or used.</summary>
    /// <param name="isUsed">Asked under the lock that <see cref="Ensure"/> takes.</param>
    public bool TryRemove(string path, Func<bool> isUsed)
    {
        using var held = _locks.TryEnter(path);
        if (held is null || isUsed() || !Directory.Exists(path))
            return false;
        Remove(path);
        if (ImageFolder.IsLayered(path))
            CollectLayers();
        return true;
    }

    /// <summary>Removes what is long unused, and what an interrupted launcher left.</summary>
    public void Sweep(IReadOnlySet<string> inUse)
    {
        foreach (var entry in Directory.GetDirectories(root))
        {
            var path = entry.EndsWith(Partial, StringComparison.Ordinal) ? entry[..^Partial.Length] : entry;
            using var held = _locks.Enter(path);
            if (!Directory.Exists(entry))
                continue;
            if (entry != path)
            {
                Discard(entry);
            }
            else if (inUse.Contains(path))
            {
                Directory.SetLastWriteTimeUtc(path, DateTime.UtcNow);
            }
            else if (DateTime.UtcNow - Directory.GetLastWriteTimeUtc(path) > KeepUnused)
            {
                Remove(path);
            }
        }
        CollectLayers();
    }

    private static InstanceSpec SpecOf(FolderSpec folder) => new() { Artifact = folder.Archive };

    private static string[] LayersUnlessRemoved(string path)
    {
        try
        {
            return ImageFolder.LayersOf(path);
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }

    private static void Remove(string path)
    {
        Discard(path + Partial);
        Directory.Move(path, path + Partial);
        Discard(path + Partial);
    }

    private void CollectLayers() =>
        Layers.Collect(() =>
        {
            var listed = All.SelectMany(LayersUnlessRemoved).ToList();
            // Otherwise a power loss could bring a removed image back after its layers are gone.
            Libc.Flush(root);
            return listed;
        });

    private void Unpack(InstanceSpec spec, IEnumerable<ReadOnlyMemory<byte>> archive, string path, bool isFolder)
    {
        var (expected, partial) = (Checksum.Parse(spec.Artifact), path + Partial);
        Discard(partial);
        try
        {
            Directory.CreateDirectory(partial, Modes.Private);
            var tree = Directory.CreateDirectory(Path.Combine(partial, "tree")).FullName;
            // A private copy: nobody can change the bytes between the checksum and the unpacking, and the tar reader sees only verified bytes.
            using (
                var copy = new FileStream(Path.Combine(partial, "archive"), FileMode.CreateNew, FileAccess.ReadWrite)
            )
            {
                var actual = Copy(archive, copy);
                if (actual != expected)
                    throw new InstanceRefusedException(
                        $"The local copy of {expected} has the checksum {actual}, so it was not run. Check this machine's disk, and publish the artifact again."
                    );
                copy.Position = 0;
                if (spec.Image)
                {
                    ImageFolder.Create(tree, path, copy, Layers, layer => Copy(archive, layer));
                    return;
                }
                ArtifactArchive.Unpack(copy, tree);
            }
            // The mount protects a folder. Its files keep the usual modes, because 'cp' gives those to a copy.
            Seal(new DirectoryInfo(tree), isFolder ? UnixFileMode.UserWrite : 0);
            Directory.Move(tree, path);
        }
        finally
        {
            Discard(partial);
        }
    }

    private static Checksum Copy(IEnumerable<ReadOnlyMemory<byte>> archive, Stream copy)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var chunk in archive)
        {
            if (copy.Position + chunk.Length > MaxArchiveBytes)
                throw new InstanceRefusedException(
                    $"The artifact is larger than {MaxArchiveBytes >> 30} GiB. Publish a smaller one."
                );
            hash.AppendData(chunk.Span);
            copy.Write(chunk.Span);
        }
        return Checksum.FromHash(hash.GetHashAndReset());
    }

    // Makes a tree readable for all and writable for no instance.
    private static void Seal(FileSystemInfo entry, UnixFileMode added)
    {
        if (entry.LinkTarget is not null)
            return;
        var mode =
            entry is DirectoryInfo ? Modes.Listable
            : entry.UnixFileMode.HasFlag(UnixFileMode.UserExecute) ? Modes.Runnable
            : Modes.Readable;
        entry.UnixFileMode = mode | added;
        foreach (var child in (entry as DirectoryInfo)?.GetFileSystemInfos() ?? [])
            Seal(child, added);
    }

    private static void Discard(string directory) => Trash.Delete(directory);
}
