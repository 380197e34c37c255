using System.Globalization;

namespace Crux.Bench.Flock;

/// <summary>How long a virtual machine's processors were ready and its hypervisor ran others, and how long they were there at all, in ticks (proc_stat(5)).</summary>
internal readonly record struct StealTime(long Stolen, long Total)
{
    public static StealTime Now => Parse(File.ReadLines("/proc/stat").First());

    /// <param name="line">cpu user nice system idle iowait irq softirq steal, and the guests' times, which are part of the first two.</param>
    public static StealTime Parse(string line)
    {
        long[] ticks = [.. line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..9].Select(field => long.Parse(field, CultureInfo.InvariantCulture))];
        return new StealTime(ticks[^1], ticks.Sum());
    }

    /// <summary>What was stolen of the time since an earlier look, in percent.</summary>
    public int PercentSince(StealTime before) => Total == before.Total ? 0 : (int)Math.Round(100.0 * (Stolen - before.Stolen) / (Total - before.Total));
}
