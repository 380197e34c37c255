using System.Security.Cryptography;
using Crux.Pastiche;
using Crux.Pastiche.Archives;
using Crux.Picket.Containers;

namespace Crux.Picket.Launching;

/// <summary>The unpacked artifacts, each in a directory named for its checksum. A directory appears complete or not at all.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ArtifactStore(string root)
{
    /// <summary>A longer archive is refused.</summary>
    public const long MaxArchiveBytes = 64L << 30;

    /// <summary>An artifact that no instance has used for this long is removed.</summary>
    public static readonly TimeSpan KeepUnused = TimeSpan.FromHours(24);

    private const string Partial = ".partial";

    private readonly KeyedLock _locks = new();

    /// <summary>The paths of the complete ones.</summary>
    public IEnumerable<string> All => Directory.GetDirectories(root).Where(path => !path.EndsWith(Partial, StringComparison.Ordinal));

    /// <summary>Where the artifact of <paramref name="spec"/> is or will be; null if it has none.</summary>
    public string? PathOf(InstanceSpec spec) => spec.Artifact.Length == 0 ? null : Path.Combine(root, (spec.Image ? "image-" : "") + Checksum.Parse(spec.Artifact).Hex);

    /// <summary>Unpacks the artifact unless it is there. <paramref name="archive"/> is enumerated only if it is needed, and again for each layer of an image.</summary>
    /// <exception cref="InstanceRefusedException">The bytes don't match the checksum.</exception>
    public void Ensure(InstanceSpec spec, IEnumerable<ReadOnlyMemory<byte>> archive)
    {
        if (PathOf(spec) is not { } path)
            return;
        using var held = _locks.Enter(path);
        if (!Directory.Exists(path))
            Unpack(spec, archive, path);
        Directory.SetLastWriteTimeUtc(path, DateTime.UtcNow);
    }

    /// <summary>Removes an artifact unless it is being unpacked or used.</summary>
    /// <param name="isUsed">Asked under the lock that <see cref="Ensure"/> takes.</param>
    public bool TryRemove(string path, Func<bool> isUsed)
    {
        using var held = _locks.TryEnter(path);
        if (held is null || isUsed() || !Directory.Exists(path))
            return false;
        Remove(path);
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
    }

    private static void Remove(string path)
    {
        Discard(path + Partial);
        Directory.Move(path, path + Partial);
        Discard(path + Partial);
    }

    private static void Unpack(InstanceSpec spec, IEnumerable<ReadOnlyMemory<byte>> archive, string path)
    {
        var (expected, partial) = (Checksum.Parse(spec.Artifact), path + Partial);
        Discard(partial);
        try
        {
            Directory.CreateDirectory(partial, Modes.Private);
            var tree = Directory.CreateDirectory(Path.Combine(partial, "tree")).FullName;
            // A private copy: nobody can change the bytes between the checksum and the unpacking, and the tar reader sees only verified bytes.
            using (var copy = new FileStream(Path.Combine(partial, "archive"), FileMode.CreateNew, FileAccess.ReadWrite))
            {
                var actual = Copy(archive, copy);
                if (actual != expected)
                    throw new InstanceRefusedException($"The local copy of {expected} has the checksum {actual}, so it was not run. Check this machine's disk, and publish the artifact again.");
                copy.Position = 0;
                if (spec.Image)
                    UnpackedImage.Create(tree, copy, layer => Copy(archive, layer));
                else
                    ArtifactArchive.Unpack(copy, tree);
            }
            if (!spec.Image)
                Seal(new DirectoryInfo(tree));
            Directory.Move(tree, path);
        }
        finally
        {
            Discard(partial);
        }
    }

    private static Checksum Copy(IEnumerable<ReadOnlyMemory<byte>> archive, FileStream copy)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var chunk in archive)
        {
            if (copy.Position + chunk.Length > MaxArchiveBytes)
                throw new InstanceRefusedException($"The artifact is larger than {MaxArchiveBytes >> 30} GiB. Publish a smaller one.");
            hash.AppendData(chunk.Span);
            copy.Write(chunk.Span);
        }
        return Checksum.FromHash(hash.GetHashAndReset());
    }

    // Makes a tree readable for all and writable for no instance.
    private static void Seal(FileSystemInfo entry)
    {
        if (entry.LinkTarget is not null)
            return;
        entry.UnixFileMode = entry is DirectoryInfo ? Modes.Listable : entry.UnixFileMode.HasFlag(UnixFileMode.UserExecute) ? Modes.Runnable : Modes.Readable;
        foreach (var child in (entry as DirectoryInfo)?.GetFileSystemInfos() ?? [])
            Seal(child);
    }

    private static void Discard(string directory) => Trash.Delete(directory);
}
