using System.Globalization;

namespace Crux.Monitoring.Usage;

/// <summary>The whole machine's CPU ticks since its boot, and its memory.</summary>
internal sealed record MachineUse(long BusyTicks, long AllTicks, int Cores, long MemoryBytes, long MemoryTotalBytes)
{
    public static MachineUse Read()
    {
        var cpus = File.ReadLines("/proc/stat")
            .TakeWhile(line => line.StartsWith("cpu", StringComparison.Ordinal))
            .ToList();
        // user, nice, system, idle, iowait, irq, softirq, steal
        var ticks = Numbers(cpus[0]).Take(8).ToList();
        var memory = File.ReadAllLines("/proc/meminfo");
        long Bytes(string key) =>
            1024
            * memory.Where(line => line.StartsWith(key, StringComparison.Ordinal)).SelectMany(Numbers).FirstOrDefault();
        return new(
            ticks.Sum() - ticks[3] - ticks[4],
            ticks.Sum(),
            cpus.Count - 1,
            Bytes("MemTotal:") - Bytes("MemAvailable:"),
            Bytes("MemTotal:")
        );
    }

    private static IEnumerable<long> Numbers(string line) =>
        line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Skip(1)
            .Select(word => long.Parse(word, CultureInfo.InvariantCulture));
}
