using System.Globalization;
using System.Runtime.InteropServices;

namespace Crux.Cli;

/// <summary>
/// Asks Linux for transparent huge pages under the heap. With pages of 4 KiB nearly every event of a large simulation has the processor
/// walk page tables that are in no cache either. The runtime's own setting wants pages that root has reserved.
/// </summary>
internal static partial class HugePages
{
    /// <summary>The size of one.</summary>
    public const long PageBytes = 2 << 20;

    private const string Maps = "/proc/self/maps";
    private const int ReadAndWrite = 3;
    private const int AdviseHugePages = 14;
    private const int AdviseDump = 17;

    // Where memory is scarce, pages that are half used are too dear; and none of the runtime's other reserves is as large.
    private const long LeastBytes = 3L << 30;

    /// <summary>Where the system can't or won't, nothing changes. No memory is taken until the heap grows into it.</summary>
    /// <returns>What was opened under huge pages; null where nothing was.</returns>
    public static (nint Start, long Bytes)? Ask()
    {
        var bytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2 / PageBytes * PageBytes;
        if (bytes < LeastBytes || !File.Exists(Maps))
            return null;
        // The collector opens its reserve 64 KiB at a time, too little for a huge page: here a part is opened at once, just as it would do it.
        if (FindReserve(File.ReadLines(Maps), bytes) is not { } start || Advise((nint)start, (nint)bytes, AdviseHugePages) != 0 || Protect((nint)start, (nint)bytes, ReadAndWrite) != 0)
            return null;
        _ = Advise((nint)start, (nint)bytes, AdviseDump);
        return ((nint)start, bytes);
    }

    /// <summary>Where the heap will grow: the largest range that belongs to no file and can't be used yet; null where that is too small to be it.</summary>
    /// <param name="maps">Lines as proc_pid_maps(5) describes them.</param>
    /// <param name="leastBytes">How large it must be.</param>
    public static long? FindReserve(IEnumerable<string> maps, long leastBytes)
    {
        long? found = null;
        foreach (var line in maps)
        {
            if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var range, "---p", _, _, "0"] && range.Split('-') is [var from, var to] && Hex(to) - Hex(from) >= leastBytes)
                (found, leastBytes) = (Hex(from), Hex(to) - Hex(from));
        }
        return found;
    }

    private static long Hex(string digits) => long.Parse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nint start, nint bytes, int advice);

    [LibraryImport("libc", EntryPoint = "mprotect")]
    private static partial int Protect(nint start, nint bytes, int rights);
}
