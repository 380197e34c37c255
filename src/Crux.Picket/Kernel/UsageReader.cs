using System.Globalization;

namespace Crux.Picket.Kernel;

/// <summary>Reads CPU time and memory from an instance's cgroup, of v1 or v2, and what that lacks from <c>/proc</c>. It needs no privileges.</summary>
internal static class UsageReader
{
    private const double TicksPerSecond = 100;

    // Fields of /proc/PID/stat, counted from the one after the name. The four times include those of children that have exited.
    private const int SessionField = 3,
        FirstTimeField = 11,
        TimeFields = 4,
        ResidentField = 21;

    public static List<ResourceUse> Read(IEnumerable<TrackedInstance> instances)
    {
        var sessions = new Lazy<ILookup<long, long[]>>(() =>
            StatsOf(Directory.EnumerateDirectories("/proc").Select(path => Path.GetFileName(path)))
                .ToLookup(stat => stat[SessionField])
        );
        return
        [
            .. instances
                .Where(it => it.Status.Pid != 0)
                .Select(it =>
                {
                    var (cpu, memory) = Read(it.View.State.Cgroups, () => sessions.Value[it.Status.Pid]);
                    return new ResourceUse(it.Status, cpu, memory, it.View.Spec.CpuMillis, it.View.Spec.MemoryBytes);
                }),
        ];
    }

    /// <param name="session">The processes to count if the cgroup lists none.</param>
    internal static (double CpuSeconds, long MemoryBytes) Read(
        IReadOnlyList<string> cgroups,
        Func<IEnumerable<long[]>> session
    )
    {
        IEnumerable<string> Lines(string file) =>
            cgroups.SelectMany(directory =>
                TextOf(Path.Combine(directory, file)).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            );
        long? Value(string file, string key = "") =>
            Lines(file).FirstOrDefault(line => line.StartsWith(key, StringComparison.Ordinal)) is { } line
                ? Number(line[key.Length..])
                : null;

        var cpu = (Value("cpu.stat", "usage_usec ") / 1e6) ?? (Value("cpuacct.usage") / 1e9);
        var memory =
            (Value("memory.current") ?? Value("memory.usage_in_bytes")) - (Value("memory.stat", "inactive_file ") ?? 0);
        List<long[]> processes =
            cpu is not null && memory is not null
                ? []
                : [.. Lines("cgroup.procs").Distinct().ToList() is [_, ..] pids ? StatsOf(pids) : session()];
        return (
            cpu ?? processes.Sum(stat => stat.Skip(FirstTimeField).Take(TimeFields).Sum()) / TicksPerSecond,
            Math.Max(0, memory ?? processes.Sum(stat => stat[ResidentField]) * Environment.SystemPageSize)
        );
    }

    private static IEnumerable<long[]> StatsOf(IEnumerable<string> pids) =>
        pids.Where(pid => Number(pid) > 0)
            .Select(pid => TextOf($"/proc/{pid}/stat"))
            .Select(text =>
                Array.ConvertAll(
                    text[(text.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries),
                    Number
                )
            )
            .Where(stat => stat.Length > ResidentField);

    private static long Number(string text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0;

    private static string TextOf(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllText(path) : "";
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
