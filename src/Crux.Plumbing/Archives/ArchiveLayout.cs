using System.Text;
using Crux.Contracts.Files;

namespace Crux.Plumbing.Archives;

/// <summary>Checks the names, links and sizes of an archive's entries, without touching a disk.</summary>
/// <remarks>Every method throws <see cref="InvalidDataException"/> for an entry that is not allowed.</remarks>
internal sealed class ArchiveLayout(ArchiveLimits limits)
{
    /// <summary>The kernel's limit on the links that one path may pass through.</summary>
    private const int MaxLinkHops = 40;

    private readonly HashSet<string> _directories = new(StringComparer.Ordinal) { "" };
    private readonly Dictionary<string, long> _files = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, string> _links = new(StringComparer.Ordinal);
    private long _bytes;

    /// <summary>All directories, named or implied. The root is the empty string.</summary>
    public IReadOnlyCollection<string> Directories => _directories;

    /// <summary>The directory that holds a normalized path.</summary>
    public static string ParentOf(string path) => path[..Math.Max(0, path.LastIndexOf('/'))];

    public void AddDirectory(string path)
    {
        for (; !_directories.Contains(path); path = ParentOf(path))
        {
            if (_files.ContainsKey(path) || _links.ContainsKey(path))
                throw new InvalidDataException(
                    $"'{path}' is both a directory and a file or link. Make the archive again from a directory."
                );
            Count();
            _directories.Add(path);
        }
    }

    public void AddFile(string path, long sizeBytes)
    {
        Claim(path);
        if (sizeBytes > limits.MaxBytes - _bytes)
            throw new InvalidDataException(
                $"The artifact holds more than {limits.MaxBytes:N0} bytes, which is the limit. Leave large data out, and store it with 'crux files put'."
            );
        _bytes += sizeBytes;
        _files.Add(path, sizeBytes);
    }

    /// <summary>Adds a hard link as a copy of an earlier file.</summary>
    public void AddCopy(string path, string original) =>
        AddFile(
            path,
            _files.TryGetValue(original, out var sizeBytes)
                ? sizeBytes
                : throw new InvalidDataException(
                    $"The hard link '{path}' refers to '{original}', which is not an earlier file of the archive. Make the archive with 'tar --hard-dereference'."
                )
        );

    public void AddLink(string path, string target)
    {
        Claim(path);
        if (
            target.Length == 0
            || target.Contains('\0', StringComparison.Ordinal)
            || Encoding.UTF8.GetByteCount(target) > ArtifactPath.MaxPathBytes
        )
            throw new InvalidDataException($"The link '{path}' has no valid target. Remove it.");
        _links.Add(path, target);
    }

    /// <summary>Checks that no symbolic link leads outside, and returns the links. Call it after the last entry, because a later link can redirect an earlier one.</summary>
    public IReadOnlyDictionary<string, string> CheckLinks()
    {
        foreach (var path in _links.Keys)
            Resolve(path);
        return _links;
    }

    /// <summary>Follows all links in a normalized path as the kernel would. The result need not exist.</summary>
    public string Resolve(string path)
    {
        var pending = new Stack<string>(path.Split('/').Reverse());
        var (at, hops) = ("", 0);
        while (pending.TryPop(out var part))
        {
            if (part is "" or ".")
                continue;
            var next =
                part != ".." ? Path.Join(at, part)
                : at.Length > 0 ? ParentOf(at)
                : throw Outside(path);
            if (next.Length > ArtifactPath.MaxPathBytes)
                throw new InvalidDataException(
                    $"The link '{path}' leads to a path that is longer than {ArtifactPath.MaxPathBytes} bytes. Remove it."
                );
            if (!_links.TryGetValue(next, out var target))
            {
                at = next;
                continue;
            }
            if (target.StartsWith('/'))
                throw Outside(path);
            if (++hops > MaxLinkHops)
                throw new InvalidDataException($"The link '{path}' is part of a loop. Remove it.");
            foreach (var step in target.Split('/').Reverse())
                pending.Push(step);
        }
        return at;
    }

    private static InvalidDataException Outside(string path) =>
        new($"The link '{path}' leads outside the artifact. Make it relative, or replace it with the file itself.");

    private void Claim(string path)
    {
        if (_directories.Contains(path) || _files.ContainsKey(path) || _links.ContainsKey(path))
            throw new InvalidDataException(
                $"'{path}' is in the archive twice. Make the archive again from a directory."
            );
        AddDirectory(ParentOf(path));
        Count();
    }

    // The root is in the set and is no entry.
    private void Count()
    {
        if (_directories.Count + _files.Count + _links.Count > limits.MaxEntries)
            throw new InvalidDataException(
                $"The artifact has more than {limits.MaxEntries:N0} entries, which is the limit. Leave out what the program does not need."
            );
    }
}
