namespace Crux.Daemon.Memory;

/// <summary>Decides when a process gives its free memory back: once it has become quiet, and only while that pauses it briefly.</summary>
internal sealed class TrimSchedule
{
    /// <summary>A process that allocates more between two looks is busy, and would need the memory again at once.</summary>
    public const long QuietBytes = 1 << 20;

    /// <summary>Less garbage is not worth a collection.</summary>
    public const long WorthBytes = 3 << 20;

    /// <summary>A collection stops all threads for about a millisecond for each megabyte in use. Larger heaps are left to the runtime.</summary>
    public const long MaxHeapBytes = 64 << 20;

    private long _atLastLook,
        _atLastTrim;

    /// <summary>Call it at each look, and trim if it says so.</summary>
    /// <param name="allocatedBytes">All that the process has ever allocated.</param>
    /// <param name="heapBytes">What it holds now, with garbage.</param>
    public bool IsDue(long allocatedBytes, long heapBytes)
    {
        var isQuiet = allocatedBytes - _atLastLook < QuietBytes;
        _atLastLook = allocatedBytes;
        if (!isQuiet || allocatedBytes - _atLastTrim < WorthBytes || heapBytes > MaxHeapBytes)
            return false;
        _atLastTrim = allocatedBytes;
        return true;
    }
}
