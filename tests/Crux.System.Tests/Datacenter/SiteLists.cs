using System.Text;
using Crux.Hollow.Site;

namespace Crux.System.Tests.Datacenter;

/// <summary>
/// The lists of a site, with 20 instances for each node. Each team has one list. With 500 nodes for a team, it has 500 services of 2
/// instances, 100 of 50 and 3 of 1,000. A further list has two services on all nodes, and an exclusive one.
/// </summary>
internal sealed class SiteLists(string folder, int nodesPerTeam)
{
    public const int InstancesPerNode = 20,
        AgentsPerNode = 2;
    public const string Exclusive = "ledger1";

    /// <summary>The rack that the day loses. The exclusive service is not in it.</summary>
    public const int SpareRack = 1;

    private const int MediumCount = 50,
        LargeServices = 3;

    private readonly Dictionary<string, int> _versions = [];

    public int NodesPerTeam => nodesPerTeam;

    public int LargeCount => 2 * nodesPerTeam;

    public static string Small(int team, int number) => $"team{team}-small{number}";

    public static string Large(int team, int number) => $"team{team}-large{number}";

    public void Change(string service) => _versions[service] = _versions.GetValueOrDefault(service) + 1;

    /// <summary>Returns the file's path.</summary>
    public string WriteTeam(int team)
    {
        var small = Enumerable.Range(0, nodesPerTeam).Select(number => Line(Small(team, number), "x2 apart rack"));
        var medium = Enumerable
            .Range(0, 10 * nodesPerTeam / MediumCount)
            .Select(number => Line($"team{team}-medium{number}", $"x{MediumCount}"));
        var large = Enumerable.Range(0, LargeServices).Select(number => Line(Large(team, number), $"x{LargeCount}"));
        return Write($"team{team}", [.. large, .. medium, .. small]);
    }

    public string WriteAgents() =>
        Write(
            "agents",
            [
                Line("logs1", "on all"),
                Line("metrics1", "on all"),
                $"run {Exclusive} where name ~ \"{SiteLayout.QuietNodes}\" and rack != \"rack{SpareRack}\" {{",
                "  exec \"/bin/sleep\" \"infinity\"\n  exclusive\n}",
            ]
        );

    // With a watch, the end of each change would fall into a later part of the day.
    private string Line(string service, string rules) =>
        $"run {service} {rules} {{\n  exec \"/bin/sleep\" \"{86_400 + _versions.GetValueOrDefault(service)}\"\n  port http\n  watch 0s\n}}";

    private string Write(string name, IEnumerable<string> lines)
    {
        var path = Path.Join(folder, $"{name}.khan");
        File.WriteAllLines(path, lines, Encoding.ASCII);
        return path;
    }
}
