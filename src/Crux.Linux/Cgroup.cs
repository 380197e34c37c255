using System.Globalization;
using System.Text;

namespace Crux.Linux;

/// <summary>One cgroup, of v1 or v2. The files in its directories tell which version and which controllers it has.</summary>
public sealed class Cgroup(IReadOnlyList<string> directories)
{
    /// <summary>Processes and threads of one instance; beyond that, fork fails.</summary>
    public const int MaxTasks = 8_192;

    private const long PeriodMicroseconds = 100_000,
        MinQuotaMicroseconds = 1_000;

    public IReadOnlyList<string> Directories => directories;

    public bool Exists => directories.Any(Directory.Exists);

    public static bool TryWrite(string path, string text)
    {
        try
        {
            Write(path, text);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Creates it with these limits; 0 means no limit.</summary>
    /// <param name="maxTasks">0 for <see cref="MaxTasks"/>.</param>
    /// <exception cref="IOException">The machine refuses, or can't obey <paramref name="maxTasks"/>.</exception>
    public void Create(int cpuMillis, long memoryBytes, int maxTasks = 0)
    {
        foreach (var directory in directories)
            Directory.CreateDirectory(directory);
        if (maxTasks > 0 && !Lines("pids.max").Any())
            throw new IOException(
                "'processes' needs the cgroup controller pids, which this launcher can't use. Run it as root."
            );
        Set("pids.max", $"{(maxTasks > 0 ? maxTasks : MaxTasks)}");
        if (cpuMillis > 0)
        {
            var quota = Math.Max(MinQuotaMicroseconds, cpuMillis * PeriodMicroseconds / 1000);
            Set("cpu.max", $"{quota} {PeriodMicroseconds}");
            Set("cpu.cfs_quota_us", $"{quota}");
        }
        if (memoryBytes > 0)
        {
            Set("memory.max", $"{memoryBytes}");
            Set("memory.swap.max", "0");
            Set("memory.limit_in_bytes", $"{memoryBytes}");
            Set("memory.memsw.limit_in_bytes", $"{memoryBytes}");
        }
    }

    /// <summary>What the kernel has done to its processes; 0 where a controller is missing. It needs no privileges.</summary>
    public KernelCounts ReadCounts()
    {
        var refused = Count("pids.events", "max ");
        return new(
            Count("memory.events", "oom_kill ") + Count("memory.oom_control", "oom_kill "),
            // Kill sets the limit to 0, and what that refuses is not the instance's trouble.
            refused > 0
            && Lines("pids.max").Contains("0")
                ? 0
                : refused,
            Lines("cpu.stat").Sum(line => ValueOf(line, "throttled_usec ") + (ValueOf(line, "throttled_time ") / 1000))
        );
    }

    public void Add(int pid)
    {
        foreach (var directory in directories)
            Write(Path.Combine(directory, "cgroup.procs"), $"{pid}");
    }

    // A process of another pid namespace shows as 0.
    public List<int> Members() =>
        [
            .. Lines("cgroup.procs")
                .Select(line => int.Parse(line, CultureInfo.InvariantCulture))
                .Where(pid => pid > 0)
                .Distinct(),
        ];

    /// <summary>Sends SIGKILL to all its processes, and stops them from forking. Returns whether there were any.</summary>
    public bool Kill()
    {
        if (Members().Count == 0)
            return false;
        if (directories.Any(directory => TryWrite(Path.Combine(directory, "cgroup.kill"), "1")))
            return true;
        foreach (var directory in directories)
            TryWrite(Path.Combine(directory, "pids.max"), "0");
        Members().ForEach(pid => Libc.Kill(pid, Libc.SigKill));
        return true;
    }

    /// <summary>Freezes or thaws it, unseen by its processes. Returns false with cgroup v1.</summary>
    public bool TrySetFrozen(bool isFrozen) =>
        directories.Any(directory => TryWrite(Path.Combine(directory, "cgroup.freeze"), isFrozen ? "1" : "0"));

    /// <summary>Returns false while processes are still leaving it.</summary>
    public bool TryRemove()
    {
        foreach (var directory in directories)
            Libc.RemoveDirectory(directory);
        return !Exists;
    }

    private static void Write(string path, string text)
    {
        using var file = Libc.Open(path, Libc.WriteOnly);
        Libc.Demand((int)Libc.Write(file, Encoding.ASCII.GetBytes(text), text.Length), $"write '{text}' to {path}");
    }

    private static long ValueOf(string line, string key) =>
        line.StartsWith(key, StringComparison.Ordinal)
        && long.TryParse(line.AsSpan(key.Length), CultureInfo.InvariantCulture, out var value)
            ? value
            : 0;

    private long Count(string name, string key) => Lines(name).Sum(line => ValueOf(line, key));

    private void Set(string name, string value)
    {
        foreach (var path in directories.Select(directory => Path.Combine(directory, name)).Where(File.Exists))
            Write(path, value);
    }

    private IEnumerable<string> Lines(string name) =>
        directories
            .Select(directory => Path.Combine(directory, name))
            .Where(File.Exists)
            .SelectMany(path =>
            {
                try
                {
                    return File.ReadAllLines(path);
                }
                catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
                {
                    return [];
                }
            });
}
