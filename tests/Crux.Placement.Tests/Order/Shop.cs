using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;

namespace Crux.Placement.Tests.Order;

/// <summary>A list as Compose gives it: proxy1 comes after web1, which comes after a migration, which comes after a database.</summary>
/// <remarks>Each value is the program of a service, followed by its arguments.</remarks>
internal sealed record Shop
{
    public string Db { get; init; } = "/db";

    public string Job { get; init; } = "/quit";

    public string Web { get; init; } = "/web";

    public string Proxy { get; init; } = "/proxy";

    public int WebCount { get; init; } = 2;

    /// <summary>Further lines of the blocks.</summary>
    public string DbLines { get; init; } = "";

    public string JobLines { get; init; } = "";

    public string WebLines { get; init; } = "";

    public string Text =>
        $$"""
            run db1 {
              exec {{Words(Db)}}
              volume data
              {{DbLines}}
            }
            once job1 after db1 {
              exec {{Words(Job)}}
              rerun on change
              {{JobLines}}
            }
            run web1 x{{WebCount}} after job1 {
              exec {{Words(Web)}}
              {{WebLines}}
            }
            run proxy1 after web1 at most 30s {
              exec {{Words(Proxy)}}
            }
            """;

    public static RolloutState RolloutOf(SimulatedFlock flock, string service) =>
        flock.Proctor.Snapshot.Outcomes[service].Rollout!;

    /// <summary>The number and the state of a service's last rollout, such as "2 done".</summary>
    public static string StateOf(SimulatedFlock flock, string service) =>
        flock.Proctor.Snapshot.Outcomes.GetValueOrDefault(service)?.Rollout is { } rollout
            ? $"{rollout.Summary.Number} {rollout.State}"
            : "";

    public static JobRecord JobOf(SimulatedFlock flock) => flock.Proctor.Intent.Jobs["job1"];

    public SimulatedFlock Start()
    {
        var flock = new SimulatedFlock(3);
        flock.Nodes.ForEach(node => node.Calls.UnionWith(["db1", "proxy1"]));
        flock.Apply(Text);
        flock.RunUntil(() => StateOf(flock, "proxy1") == "1 done" && StateOf(flock, "web1") == "1 done");
        return flock;
    }

    private static string Words(string command) => string.Join(' ', command.Split(' ').Select(word => $"\"{word}\""));
}
