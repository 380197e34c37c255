using System.Globalization;

namespace Crux.Bench.Compose;

/// <summary>What the kernel says about the machine's processes. One that has exited counts as empty.</summary>
internal static class ProcessTable
{
    private const double TicksPerSecond = 100;

    // In /proc/PID/stat, counted from the field after the name.
    private const int ParentField = 1,
        UserTimeField = 11,
        SystemTimeField = 12;

    public static IEnumerable<int> ListPids() =>
        Directory
            .EnumerateDirectories("/proc")
            .Where(path => char.IsAsciiDigit(path[^1]))
            .Select(path => int.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture));

    public static string[] CommandOf(int pid) => Read(pid, "cmdline").TrimEnd('\0').Split('\0');

    /// <summary>The processes, and all that are below them.</summary>
    public static HashSet<int> WithDescendants(IEnumerable<int> roots)
    {
        var children = ListPids().ToLookup(pid => StatOf(pid, ParentField));
        var found = new HashSet<int>();
        var open = new Stack<int>(roots);
        while (open.TryPop(out var pid))
        {
            foreach (var child in found.Add(pid) ? children[pid] : [])
                open.Push(child);
        }
        return found;
    }

    /// <summary>User and system time, without that of its children.</summary>
    public static double CpuSecondsOf(int pid) =>
        (StatOf(pid, UserTimeField) + StatOf(pid, SystemTimeField)) / TicksPerSecond;

    /// <summary>Its resident memory, with each shared page divided among those that share it.</summary>
    public static long PssBytesOf(int pid)
    {
        var line = Array.Find(Read(pid, "smaps_rollup").Split('\n'), it =>
            it.StartsWith("Pss:", StringComparison.Ordinal)
        );
        return line is null ? 0 : 1024 * long.Parse(line["Pss:".Length..^"kB".Length], CultureInfo.InvariantCulture);
    }

    private static long StatOf(int pid, int field)
    {
        var stat = Read(pid, "stat");
        return stat.Length == 0
            ? 0
            : long.Parse(stat[(stat.LastIndexOf(')') + 2)..].Split(' ')[field], CultureInfo.InvariantCulture);
    }

    private static string Read(int pid, string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/{file}");
        }
        catch (IOException)
        {
            return "";
        }
    }
}
