namespace Crux.Linux;

/// <summary>Draws single uids and blocks of uids from the range that is reserved for instances.</summary>
public static class UserBlocks
{
    public const uint Size = ReservedUsers.BlockSize;

    public static bool AreAvailable => ReservedUsers.Range.Count > ReservedUsers.Singles;

    /// <summary>A random uid, so that launchers on one machine need no common table and a uid is rarely used twice.</summary>
    public static uint Draw(bool wantsBlock)
    {
        var (first, count) =
            ReservedUsers.Range.Count > 0 ? ReservedUsers.Range : (0x7800_0000u, ReservedUsers.Singles);
        return wantsBlock && AreAvailable
            ? ReservedUsers.OwnerOf(first + (uint)Random.Shared.NextInt64(ReservedUsers.Singles, count))
            : first + (uint)Random.Shared.NextInt64(1, Math.Min(ReservedUsers.Singles, count));
    }
}
