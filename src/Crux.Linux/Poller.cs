using System.Runtime.InteropServices;

namespace Crux.Linux;

/// <summary>Waits until descriptors are readable.</summary>
public static unsafe class Poller
{
    private const long Readable = 1L << 32;

    /// <summary>Returns the descriptors that are readable or closed; none after <paramref name="limit"/>.</summary>
    public static HashSet<int> Wait(IReadOnlyList<int> descriptors, TimeSpan limit)
    {
        // struct pollfd { int fd; short events; short revents; }, little-endian.
        var entries = new long[descriptors.Count];
        for (var i = 0; i < entries.Length; i++)
            entries[i] = Readable | (uint)descriptors[i];
        fixed (long* first = entries)
        {
            while (
                Libc.Poll(first, (nuint)entries.Length, (int)Math.Clamp(limit.TotalMilliseconds, 0, int.MaxValue))
                    is < 0
                        and var failed
            )
            {
                if (Marshal.GetLastPInvokeError() != Libc.Interrupted)
                    Libc.Demand(failed, "poll");
            }
        }
        var ready = new HashSet<int>();
        foreach (var entry in entries)
        {
            if (entry >>> 48 != 0)
                ready.Add((int)entry);
        }
        return ready;
    }
}
