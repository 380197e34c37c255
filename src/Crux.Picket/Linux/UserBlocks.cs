using Crux.Node.Systems;

namespace Crux.Picket.Linux;

/// <summary>Draws single uids and blocks of uids from the range that is reserved for instances.</summary>
internal static class UserBlocks
{
    public const uint Size = InstanceUsers.BlockSize;

    public static bool AreAvailable => InstanceUsers.Range.Count > InstanceUsers.Singles;

    /// <summary>A random uid, so that launchers on one machine need no common table and a uid is rarely used twice.</summary>
    public static uint Draw(bool wantsBlock)
    {
        var (first, count) = InstanceUsers.Range.Count > 0 ? InstanceUsers.Range : (0x7800_0000u, InstanceUsers.Singles);
        return wantsBlock && AreAvailable
            ? InstanceUsers.OwnerOf(first + (uint)Random.Shared.NextInt64(InstanceUsers.Singles, count))
            : first + (uint)Random.Shared.NextInt64(1, Math.Min(InstanceUsers.Singles, count));
    }
}
