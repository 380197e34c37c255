using System.Globalization;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Placement;

/// <summary>Counts the <c>sleep</c> processes on some hosts. It asks the kernel, so it costs the daemons nothing.</summary>
internal sealed class SleepCensus(IEnumerable<LabHost> hosts)
{
    private readonly HashSet<string?> _networks = [.. hosts.Select(host => NetworkOf($"/proc/{host.SpacePid}"))];

    // A sleep never changes its argument, so each is read once. Reading thousands at each look would take a core.
    private Dictionary<string, int> _known = [];

    /// <summary>How many processes run with each argument.</summary>
    public Dictionary<int, int> Count()
    {
        var found = new Dictionary<string, int>();
        foreach (var process in Directory.EnumerateDirectories("/proc").Where(path => char.IsAsciiDigit(path[^1])))
        {
            var argument = _known.TryGetValue(process, out var known) ? known : ReadArgument(process);
            if (argument is not null)
                found[process] = argument.Value;
        }
        _known = found;
        return found.Values.CountBy(argument => argument).ToDictionary();
    }

    private static string? NetworkOf(string process) => new FileInfo($"{process}/ns/net").LinkTarget;

    private int? ReadArgument(string process)
    {
        try
        {
            if (!_networks.Contains(NetworkOf(process)))
                return null;
            var words = File.ReadAllText($"{process}/cmdline").Split('\0');
            return words is ["/bin/sleep", var seconds, ..] ? int.Parse(seconds, CultureInfo.InvariantCulture) : null;
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            // It has exited, or belongs to another user.
            return null;
        }
    }
}
