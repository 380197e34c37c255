namespace Crux.Cli;

/// <summary>
/// Touches the pages into which the heap is about to grow. Under a hypervisor that takes free memory back the first touch costs up to 3 s a gigabyte,
/// and a shard that waits for a page stops all others. A thread that holds no shard stops nobody (ADR 0044).
/// </summary>
/// <param name="start">Where the heap will grow from now on; it is open for writing.</param>
/// <param name="bytes">How much of that may be touched.</param>
/// <remarks>One thread at a time.</remarks>
internal sealed class Headroom(nint start, long bytes)
{
    /// <summary>How far ahead of the heap pages are touched at most: so much may be touched in vain.</summary>
    public const long LeadBytes = 128 << 20;

    /// <summary>And at least: what is nearer the collector may be taking just now.</summary>
    public const long DistanceBytes = 32 << 20;

    private readonly long _before = GC.GetTotalAllocatedBytes();
    private long _touched;

    /// <summary>Touches one more page; false where none is wanted now.</summary>
    /// <remarks>Never after a collection: from then on the collector uses pages again, and closes some, which to touch would end the process.</remarks>
    public bool TryGrow() => GC.CollectionCount(0) == 0 && TryGrow(GC.GetTotalAllocatedBytes() - _before);

    /// <summary>The same for a heap that has grown by so much.</summary>
    public unsafe bool TryGrow(long usedBytes)
    {
        var next = Math.Max(_touched, usedBytes + DistanceBytes);
        if (next >= Math.Min(usedBytes + LeadBytes, bytes))
            return false;
        // A write that changes nothing, whoever writes there too. MADV_POPULATE_WRITE would hold a lock that the collector needs every 64 KiB.
        Interlocked.Add(ref *(int*)((start + next) & -HugePages.PageBytes), 0);
        _touched = next + HugePages.PageBytes;
        return true;
    }
}
