using System.Formats.Tar;
using Crux.Linux;

namespace Crux.Plumbing.Copying;

/// <summary>Whom copied files belong to.</summary>
public sealed class CopyOwners
{
    private readonly Func<TarEntry, (uint User, uint Group)>? _ownerOf;

    private CopyOwners(Func<TarEntry, (uint, uint)>? ownerOf) => _ownerOf = ownerOf;

    /// <summary>The user who copies them.</summary>
    public static CopyOwners Caller { get; } = new(null);

    /// <summary>The numbers in the archive. One that a container does not have becomes root's.</summary>
    public static CopyOwners Archived { get; } = new(entry => (InContainer(entry.Uid), InContainer(entry.Gid)));

    public static CopyOwners Fixed(uint user, uint group) => new(_ => (user, group));

    /// <summary>Null to leave it.</summary>
    internal (uint User, uint Group)? OwnerOf(TarEntry entry) => _ownerOf?.Invoke(entry);

    // A program from elsewhere must not become one that runs with the caller's rights.
    internal UnixFileMode ModeOf(TarEntry entry) =>
        _ownerOf is null && entry.EntryType != TarEntryType.Directory
            ? entry.Mode & ~(UnixFileMode.SetUser | UnixFileMode.SetGroup)
            : entry.Mode;

    private static uint InContainer(int id) => id >= 0 && id < UserBlocks.Size ? (uint)id : 0;
}
