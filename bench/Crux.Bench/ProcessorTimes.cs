using System.Globalization;

namespace Crux.Bench;

/// <summary>What the machine's processors did since it started, in ticks (proc_stat(5)).</summary>
/// <param name="Idle">Nothing, wait for a disk, or work of low priority, which gives way to any other.</param>
/// <param name="Stolen">They were ready, and the hypervisor ran others.</param>
/// <param name="Total">These and all else.</param>
internal readonly record struct ProcessorTimes(long Idle, long Stolen, long Total)
{
    public static ProcessorTimes Now => Parse(File.ReadLines("/proc/stat").First());

    /// <param name="line">cpu user nice system idle iowait irq softirq steal, and the guests' times, which are part of the first two.</param>
    public static ProcessorTimes Parse(string line)
    {
        long[] ticks = [.. line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..9].Select(field => long.Parse(field, CultureInfo.InvariantCulture))];
        return new ProcessorTimes(ticks[1] + ticks[3] + ticks[4], ticks[7], ticks.Sum());
    }

    /// <summary>The part of the time since an earlier look in which they were not idle, from 0 to 1.</summary>
    public double BusySince(ProcessorTimes before) => Total == before.Total ? 0 : 1 - ((double)(Idle - before.Idle) / (Total - before.Total));

    /// <summary>What was stolen of that time, in percent.</summary>
    public int StolenPercentSince(ProcessorTimes before) => Total == before.Total ? 0 : (int)Math.Round(100.0 * (Stolen - before.Stolen) / (Total - before.Total));
}
