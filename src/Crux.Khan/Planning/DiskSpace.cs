namespace Crux.Khan.Planning;

/// <summary>The disk on which a node keeps its instances. Both numbers are 0 if the node does not report it.</summary>
public readonly record struct DiskSpace(long TotalBytes, long FreeBytes)
{
    /// <summary>With less than this share free, a disk is low. Reservations leave the same share.</summary>
    public const int LowPercent = 10;

    private const int FullPercent = 2;

    /// <summary>A disk with this much room is not full, however large it is.</summary>
    private const long AmpleBytes = 1L << 30;

    /// <summary>The node gets a new instance only if no other node can take it.</summary>
    public bool IsLow => FreeBytes < TotalBytes / 100 * LowPercent;

    /// <summary>The node gets no new instance.</summary>
    public bool IsFull => FreeBytes < Math.Min(AmpleBytes, TotalBytes / 100 * FullPercent);

    /// <summary>What <c>disk</c> lines may reserve together.</summary>
    public long ReservableBytes => TotalBytes / 100 * (100 - LowPercent);
}
