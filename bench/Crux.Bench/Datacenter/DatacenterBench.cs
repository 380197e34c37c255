using System.Globalization;

namespace Crux.Bench.Datacenter;

/// <summary>The day of a datacenter at two sizes. bench/README.md describes the method.</summary>
internal static class DatacenterBench
{
    /// <summary>The larger size, for a machine with less memory or for a look beyond. A multiple of 500.</summary>
    private const string NodesVariable = "CRUX_HOLLOW_NODES";

    private const int SmallNodes = 500, LargeNodes = 5_000;

    private const string Story =
        "One leader and hollow nodes with 20 instances each go through a day: all connect at once, the lists are applied, single lines "
        + "change, a service of 1,000 is rolled out, a rack is lost, the leader is killed, and all power is lost. "
        + "Real: the leader and three more nodes, as processes with all of fulcrum's systems and a real flock among them; and on each hollow "
        + "node the dean, the checks of signatures, the reeve, the registration of instances, the report of files, a watch on the store, and TLS. "
        + "Not real: no instance has a process; the hollow nodes share two processes, keep their state in memory, and get their membership "
        + "from a file, so the leader does not gossip with them.";

    public static Bench Bench { get; } = Create("datacenter", "Three of the real nodes are the keepers.", usesEtcd: false);

    public static Bench WithEtcd { get; } = Create("datacenter-etcd", "One etcd is the store.", usesEtcd: true);

    private static int? ChosenNodes => int.TryParse(Environment.GetEnvironmentVariable(NodesVariable), CultureInfo.InvariantCulture, out var nodes)
        ? Math.Max(1, nodes / SmallNodes) * SmallNodes
        : null;

    private static Bench Create(string name, string store, bool usesEtcd) => new(name, $"{Story} {store}", token => RunAsync(usesEtcd, token))
    {
        NotKept = ChosenNodes is null ? null : $"Not kept, because {NodesVariable} is set.",
    };

    private static async Task<IReadOnlyList<Row>> RunAsync(bool usesEtcd, CancellationToken cancellationToken)
    {
        if (Environment.GetEnvironmentVariable("ONLY") is { } only)
        {
            await using var one = await DayRun.StartAsync(int.Parse(only, CultureInfo.InvariantCulture), usesEtcd, cancellationToken);
            await one.RunAsync();
            if (Environment.GetEnvironmentVariable("NOPOWER") is null)
                await one.RestorePowerAsync();
            return [.. DayRows.Of(one, one)];
        }
        await using var small = await DayRun.StartAsync(SmallNodes, usesEtcd, cancellationToken);
        await small.RunAsync();
        await using var large = await DayRun.StartAsync(ChosenNodes ?? LargeNodes, usesEtcd, cancellationToken);
        await large.RunAsync();
        // Together, to stay under ten minutes. The small site has no process while the large one is measured.
        await Task.WhenAll(small.RestorePowerAsync(), large.RestorePowerAsync());
        return [.. DayRows.Of(small, large)];
    }
}
