using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Runtime;
using System.Runtime.InteropServices;
using Crux.Simulator.Scenarios;

namespace Crux.Cli;

/// <summary>
/// How .NET runs a large simulation: thousands of nodes are a heap of gigabytes, which all cores should clean up, and seldom, and a loop
/// of a minute pays for a second look of the compiler. Every other command is over in a tenth of a second and wants the opposite. It can't be
/// changed once a process runs, so that begins anew: the same process, with the same arguments.
/// </summary>
internal static partial class SimulationRuntime
{
    /// <summary>Nodes of all seeds together from which it pays. A thousand are over half a second sooner without it.</summary>
    public const int LeastNodes = 3_000;

    /// <summary>Nodes times virtual seconds from which it pays for fewer nodes too: some ten seconds of real time.</summary>
    public const int LeastNodeSeconds = 100_000;

    private const string Self = "/proc/self/exe";
    private const string ServerHeap = "DOTNET_gcServer";

    // More than a cold start of ten thousand allocates, of which most lives on: to collect it finds little.
    private const long YoungBytesPerNode = 300 << 10;

    /// <summary>For <see cref="Simulator.Scenarios.Running.ScenarioRun.Chore"/>, of one run at a time; null where there is none.</summary>
    public static Func<bool>? Chore { get; private set; }

    /// <summary>Whether so many seeds of a scenario are enough work for <see cref="Choose"/>.</summary>
    public static bool PaysFor(ScenarioFile scenario, int seeds)
    {
        var nodes = (long)scenario.Nodes * seeds;
        return nodes >= LeastNodes || nodes * LeastDurationOf(scenario).TotalSeconds >= LeastNodeSeconds;
    }

    /// <summary>Begins anew for worlds of so many nodes. Returns where that is done, and where it can't be: a simulation is right without it, and slower.</summary>
    public static void Choose(int nodes)
    {
        // A host that only uses these commands is not to be replaced by one.
        if (Assembly.GetEntryAssembly() != typeof(SimulationRuntime).Assembly || !File.Exists(Self))
            return;
        // Whoever sets it, the user or this, has decided.
        if (!GCSettings.IsServerGC && Environment.GetEnvironmentVariable(ServerHeap) is null)
            BeginAnew(nodes);
        if (GCSettings.IsServerGC && HugePages.Ask() is var (start, bytes))
            Chore = new Headroom(start, Math.Min(bytes, YoungBytesFor(nodes))).TryGrow;
    }

    // What is awaited may come at once.
    private static TimeSpan LeastDurationOf(ScenarioFile scenario)
    {
        var (now, end) = (TimeSpan.Zero, TimeSpan.Zero);
        foreach (var step in scenario.Timeline)
        {
            now = step.At ?? (now + step.After);
            var until = now + step.For.GetValueOrDefault();
            end = until > end ? until : end;
        }
        return end + scenario.RunOn;
    }

    private static IEnumerable<(string Name, string Value)> SettingsFor(int nodes) =>
    [
        (ServerHeap, "1"), ("DOTNET_GCDynamicAdaptationMode", "0"), ("DOTNET_TieredPGO", "1"), ("DOTNET_TC_CallCountingDelayMs", "0"),
        ("DOTNET_GCgen0size", Hex(YoungBytesFor(nodes) / Environment.ProcessorCount)),
        // A list of all nodes would be a large object, and a few dozen of those have the whole heap collected.
        ("DOTNET_GCLOHThreshold", Hex(2 << 20)),
    ];

    private static long YoungBytesFor(int nodes) => Math.Min(Math.Max(nodes, LeastNodes) * YoungBytesPerNode, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8);

    private static string Hex(long bytes) => bytes.ToString("x", CultureInfo.InvariantCulture);

    private static void BeginAnew(int nodes)
    {
        var arguments = File.ReadAllText("/proc/self/cmdline").TrimEnd('\0').Split('\0');
        var environment = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().ToDictionary(entry => (string)entry.Key, entry => (string?)entry.Value);
        foreach (var (name, value) in SettingsFor(nodes))
            environment.TryAdd(name, value);
        _ = Execute(Self, [.. arguments, null], [.. environment.Select(it => $"{it.Key}={it.Value}"), null]);
    }

    [LibraryImport("libc", EntryPoint = "execve", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string path, string?[] arguments, string?[] environment);
}
