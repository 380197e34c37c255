using System.Globalization;

namespace Crux.Bench.Datacenter;

/// <summary>
/// The day of a datacenter at two sizes. It is two benchmarks, because on two cores the whole day takes more than ten minutes.
/// bench/README.md describes the method.
/// </summary>
internal static class DatacenterBench
{
    /// <summary>The only size of 'datacenter', and the larger one of the others. A multiple of 500.</summary>
    private const string NodesVariable = "CRUX_HOLLOW_NODES";

    private const int SmallNodes = 500,
        LargeNodes = 5_000;

    private const string Start =
        "One leader has hollow nodes with 20 instances each. All connect at once, and the lists are applied. ";

    private const string Changes = "Then single lines change, and the leader is killed. ";

    private const string Outages =
        "Then a service of 1,000 is rolled out, a rack is lost and returns, and all power is lost. ";

    private const string WhatIsReal =
        " Real: the leader and three more nodes, as native programs with all of fulcrum's systems and a real flock among them; and on each "
        + "hollow node the dean, the checks of signatures, the reeve, the registration of instances, the report of files, and TLS. "
        + "One hollow node in five watches the store. "
        + "Not real: no instance has a process; the hollow nodes share a few processes and the leader's cores, take turns for handshakes "
        + "and shares, keep their state in memory, and get their membership from a file, so the leader does not gossip with them. "
        + "The leader's CPU includes its answers to an operator who asks every few seconds.";

    private const string Keepers = "Three of the real nodes are the keepers.";

    private const string Etcd = "One etcd is the store. The hollow nodes call it through the leader.";

    public static Bench Bench { get; } =
        Create("datacenter", Changes + Keepers, token => RunChangesAsync(usesEtcd: false, token));

    public static Bench WithEtcd { get; } =
        Create("datacenter-etcd", Changes + Etcd, token => RunChangesAsync(usesEtcd: true, token));

    public static Bench WithOutages { get; } = Create("datacenter-outage", Outages + Keepers, RunOutagesAsync);

    private static int? ChosenNodes =>
        int.TryParse(Environment.GetEnvironmentVariable(NodesVariable), CultureInfo.InvariantCulture, out var nodes)
            ? Math.Max(1, nodes / SmallNodes) * SmallNodes
            : null;

    private static Bench Create(string name, string story, Func<CancellationToken, Task<IReadOnlyList<Row>>> run) =>
        new(name, Start + story + WhatIsReal, run)
        {
            NotKept = ChosenNodes is null ? null : $"Not kept, because {NodesVariable} is set.",
        };

    private static async Task<IReadOnlyList<Row>> RunChangesAsync(bool usesEtcd, CancellationToken cancellationToken)
    {
        if (ChosenNodes is { } chosen)
        {
            var only = await RunAsync(chosen);
            return [.. DayRows.OfAims(only), .. DayRows.OfParts(only)];
        }
        var small = await RunAsync(SmallNodes);
        var large = await RunAsync(LargeNodes);
        return
        [
            .. DayRows.OfAims(large),
            .. DayRows.OfGrowth(small, large),
            .. DayRows.OfParts(small),
            .. DayRows.OfParts(large),
        ];

        async Task<DayRun> RunAsync(int nodes)
        {
            await using var run = await DayRun.StartAsync(nodes, usesEtcd, cancellationToken);
            await run.FillAsync();
            await run.ChangeLinesAsync();
            await run.KillLeaderAsync();
            return run;
        }
    }

    private static async Task<IReadOnlyList<Row>> RunOutagesAsync(CancellationToken cancellationToken)
    {
        await using var small = await DayRun.StartAsync(SmallNodes, usesEtcd: false, cancellationToken);
        await small.FillAsync();
        await small.RunUntilPowerCutAsync();
        await using var large = await DayRun.StartAsync(ChosenNodes ?? LargeNodes, usesEtcd: false, cancellationToken);
        await large.FillAsync();
        await large.RunUntilPowerCutAsync();
        // Together, to stay under ten minutes. The small site has no process while the large one is measured.
        await Task.WhenAll(small.RestorePowerAsync(), large.RestorePowerAsync());
        return [.. DayRows.OfParts(small), .. DayRows.OfParts(large)];
    }
}
