using System.Diagnostics;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Placement;

/// <summary>The speed of planning and the cost of a change, and what the benchmarks of placement share.</summary>
internal static class PlacementContest
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private const string Sleep = "/bin/sleep\0";

    public static Bench Bench { get; } =
        new(
            "placement",
            $"The planner runs alone, on one thread. The last five rows are those of 'bench/run {ChangeCost.Bench.Name}'. {ChangeCost.Bench.Story}",
            async cancellationToken =>
                [.. PlannerSpeed.Measure(), .. await ChangeCost.Bench.RunAsync(cancellationToken)]
        )
        {
            NotKept = ChangeSizes.NotKept,
        };

    public static Row Ratio(string what, double crux, double nomad, string unit, double aim) =>
        new(
            what,
            Invariant($"{crux / nomad:0.000}x Nomad's: {crux:0.00} {unit} against {nomad:0.00} {unit}"),
            Invariant($"<= {aim}x"),
            crux / nomad <= aim
        );

    /// <summary>The processes in the hosts' network namespaces, less the shells that hold those open.</summary>
    public static List<(int Pid, bool IsSleep)> ProcessesOn(IReadOnlyList<LabHost> hosts)
    {
        var spaces = hosts.Select(host => NetworkOf(host.SpacePid)).ToHashSet();
        var found = new List<(int, bool)>();
        foreach (var path in Directory.EnumerateDirectories("/proc"))
        {
            try
            {
                if (
                    int.TryParse(Path.GetFileName(path), out var pid)
                    && spaces.Contains(NetworkOf(pid))
                    && hosts.All(host => host.SpacePid != pid)
                )
                    found.Add((pid, File.ReadAllText($"{path}/cmdline").StartsWith(Sleep, StringComparison.Ordinal)));
            }
            catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
            {
                // It has exited, or belongs to another user.
            }
        }
        return found;
    }

    private static string? NetworkOf(int pid) => new FileInfo($"/proc/{pid}/ns/net").LinkTarget;

    public static void Kill(IReadOnlyList<LabHost> hosts)
    {
        // The daemons first, so that none is left to start a process again.
        foreach (var (pid, _) in ProcessesOn(hosts).OrderBy(it => it.IsSleep))
        {
            try
            {
                using var process = Process.GetProcessById(pid);
                process.Kill();
            }
            catch (ArgumentException)
            {
                // It ended with its parent.
            }
        }
    }
}
