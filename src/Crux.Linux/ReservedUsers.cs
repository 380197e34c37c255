using System.Globalization;

namespace Crux.Linux;

/// <summary>The range of uids that is reserved for instances.</summary>
public static class ReservedUsers
{
    /// <summary>The range begins with single uids. The rest is blocks, each for one container or for the volumes of one instance.</summary>
    public const uint BlockSize = 1 << 16,
        Singles = 64 * BlockSize;

    // Above the default ranges of sssd and of container runtimes, and below 2^31.
    private static readonly (uint First, uint Count) Wide = (0x7800_0000, 0x07FE_0000);

    // For user namespaces with 65,536 ids. systemd leaves these unassigned.
    private static readonly (uint First, uint Count) Narrow = (60_706, 478);

    private static readonly Lazy<(uint First, uint Count)> Mapped = new(FindRange);

    /// <summary>The reserved uids. The count is 0 in a user namespace that maps none of them.</summary>
    public static (uint First, uint Count) Range => Mapped.Value;

    /// <summary>Whether <paramref name="user"/> is reserved for instances.</summary>
    public static bool IsInstance(uint user) =>
        user >= Narrow.First && user != Posix.EffectiveUser && user - Range.First < Range.Count;

    /// <summary>Whether <paramref name="user"/> is in one of the blocks.</summary>
    public static bool IsInBlock(uint user) => user - Range.First >= Singles && user - Range.First < Range.Count;

    /// <summary>The uid that names the instance to which <paramref name="user"/> belongs: the first of its block, or itself.</summary>
    public static uint OwnerOf(uint user) => IsInBlock(user) ? user - (user % BlockSize) : user;

    private static (uint First, uint Count) FindRange()
    {
        const string Map = "/proc/self/uid_map";
        if (!File.Exists(Map))
            return Wide;
        var mapped = File.ReadAllLines(Map)
            .Select(line =>
                line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                    .Select(field => long.Parse(field, CultureInfo.InvariantCulture))
                    .ToArray()
            )
            .ToList();
        return new[] { Wide, Narrow }.FirstOrDefault(range =>
            mapped.Any(line => line[0] <= range.First && range.First + range.Count <= line[0] + line[2])
        );
    }
}
