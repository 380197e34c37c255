using System.Diagnostics;
using System.Text.Json;
using Crux.Hollow.Site;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Datacenter;

/// <summary>The parts of a datacenter's day. Each throws if what must hold does not, and returns what it used.</summary>
internal sealed class DatacenterDay(HollowSite site, SiteLists lists, CancellationToken cancellationToken)
{
    /// <summary>The nodes of a smaller flock keep no connections to the voters.</summary>
    private const int MinLinkedNodes = 100;

    /// <summary>In a huge site. In others all come at once.</summary>
    private const int NodesPerWave = 1_000;

    /// <summary>A lease that nobody has renewed is over after this time.</summary>
    private static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(22);

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(500);

    /// <summary>A change is over when proctor has planned nothing for this long. A rollout looks at least once a second.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(2);

    private int _nodes,
        _teams,
        _changedLines;
    private Tally _beforePowerCut = new();

    /// <summary>With the exclusive one.</summary>
    public int Instances => (_nodes * SiteLists.InstancesPerNode) + 1;

    /// <summary>Switches on so many nodes in all.</summary>
    public Task<Usage> ConnectAsync(int nodes) =>
        MeasureAsync(async () =>
        {
            _nodes = nodes;
            var order = site.Layout.All.Where(node => node % (site.Layout.Nodes / nodes) == 0).ToArray();
            new Random(1).Shuffle(order);
            var on = 0;
            foreach (var wave in order.Chunk(nodes < SiteLayout.HugeSite ? nodes : NodesPerWave))
            {
                site.Switch(wave, isOn: true);
                on += wave.Length;
                await site.WhenAsync($"{on} nodes are connected", tally => tally.Connected == on);
            }
            await WhenPlanningAsync();
            if (site.Layout.Nodes >= MinLinkedNodes)
                await site.WhenAsync("all nodes are connected to the voters", tally => tally.Linked == nodes);
        });

    /// <summary>Applies the lists that the nodes lack, and returns when proctor reports all their instances as serving.</summary>
    public Task<Usage> ApplyAsync() =>
        MeasureAsync(async () =>
        {
            await site.Real.CruxAsync("apply", lists.WriteAgents());
            for (; _teams * lists.NodesPerTeam < _nodes; _teams++)
                await site.Real.CruxAsync("apply", lists.WriteTeam(_teams));
            await WhenAllServeAsync();
        });

    /// <summary>Call it when proctor is quiet. Instances also serve while the store refuses what proctor writes.</summary>
    public async Task DemandRecordsAsync()
    {
        const string Prefix = "crux/placement/nodes/";
        var listing = await site.Real.CruxAsync("info", "list", Prefix);
        var recorded = listing.AsSpan().Count(Prefix);
        Demand(recorded >= _nodes, $"The store has records of only {recorded} of the {_nodes} nodes.");
    }

    public Task<Usage> RestAsync(TimeSpan time) => MeasureAsync(() => Task.Delay(time, cancellationToken));

    /// <summary>Changes so many services of two instances, each with an apply of its own.</summary>
    public Task<Usage> ChangeLinesAsync(int count) =>
        MeasureAsync(async () =>
        {
            var before = site.Tally;
            for (var line = 0; line < count; line++)
            {
                lists.Change(SiteLists.Small(0, _changedLines++));
                // Without --wait, whose questions would count as the cost of the change.
                await site.Real.CruxAsync("apply", lists.WriteTeam(0));
            }
            await WhenReplacedAsync(before, 2 * count);
            await WhenQuietAsync();
        });

    public Task<Usage> RollOutAsync() =>
        MeasureAsync(async () =>
        {
            var before = site.Tally;
            lists.Change(SiteLists.Large(0, 0));
            await site.Real.CruxAsync("apply", lists.WriteTeam(0), "--wait");
            await WhenReplacedAsync(before, lists.LargeCount);
        });

    public Task<Usage> LoseRackAsync() =>
        MeasureAsync(async () =>
        {
            var before = site.Tally;
            var rack = site.Layout.All.Where(node => site.Layout.RackOf(node) == SiteLists.SpareRack).ToList();
            site.Switch(rack, isOn: false);
            var remaining = Instances - (rack.Count * SiteLists.AgentsPerNode);
            var replaced = await site.WhenAsync("the rack's instances serve elsewhere", it =>
                it.On == _nodes - rack.Count && it.Serving == remaining
            );
            Demand(replaced.Stops == before.Stops, "An instance outside the lost rack was stopped.");
            site.Switch(rack, isOn: true);
            await site.WhenAsync("the rack has its agents again", tally =>
                tally.Connected == _nodes && tally.Serving >= Instances
            );
            await WhenAllServeAsync();
            Demand(site.Tally.Lapses == before.Lapses, "The exclusive service lost its lease while a rack was away.");
        });

    /// <summary>Returns the time until the next leader's proctor plans.</summary>
    public async Task<TimeSpan> ReplaceLeaderAsync(Action kill)
    {
        var before = site.Tally;
        var leader = site.Real.Leader;
        kill();
        var watch = Stopwatch.StartNew();
        await Eventually.HoldsAsync(
            site.Limit,
            () => site.Real.Leader == leader ? site.Real.Stories : null,
            cancellationToken
        );
        await WhenPlanningAsync();
        var took = watch.Elapsed;
        await Task.Delay(TimeSpan.FromTicks(Math.Max(0, (LeaseTime - took).Ticks)), cancellationToken);
        await site.WhenAsync("all nodes have reconnected", tally => tally.Connected == _nodes);
        await WhenAllServeAsync();
        await WhenQuietAsync();
        var after = site.Tally;
        Demand(
            after.Stops == before.Stops,
            $"{after.Stops - before.Stops} instances were stopped at the change of leader."
        );
        Demand(
            after.Starts == before.Starts,
            $"{after.Starts - before.Starts} instances were started at the change of leader."
        );
        Demand(after.Lapses == before.Lapses, "The exclusive service lost its lease at the change of leader.");
        return took;
    }

    public Task CutPowerAsync()
    {
        _beforePowerCut = site.Tally;
        return site.CutPowerAsync();
    }

    /// <summary>Switches the hollow nodes on in a seeded order, evenly over <paramref name="time"/>. The real ones must run.</summary>
    public Task<Usage> ReturnAsync(TimeSpan time) =>
        MeasureAsync(async () =>
        {
            var order = site.Layout.All.ToArray();
            new Random(1).Shuffle(order);
            for (
                var watch = Stopwatch.StartNew();
                watch.Elapsed < time;
                await Task.Delay(LookPeriod, cancellationToken)
            )
                site.Switch(order.Take((int)(order.Length * (watch.Elapsed / time))), isOn: true);
            site.Switch(order, isOn: true);
            await site.WhenAsync("all nodes are back", tally => tally.Connected == _nodes);
            await WhenPlanningAsync();
            await WhenAllServeAsync();
            await WhenQuietAsync();
            var after = site.Tally;
            Demand(after.Placement == _beforePowerCut.Placement, "Not every instance is back on its node.");
            Demand(
                after.Starts == Instances && after.Stops == 0,
                $"{Instances} instances needed {after.Starts} starts and {after.Stops} stops."
            );
            Demand(
                !(await site.Real.JsonAsync("hold")).GetProperty("held").GetBoolean(),
                "The scheduler is still on hold."
            );
        });

    /// <summary>Returns when proctor has planned nothing for a while.</summary>
    public async Task WhenQuietAsync()
    {
        var plans = -1L;
        var quiet = Stopwatch.StartNew();
        await site.WhenAsync("the scheduler is at rest", _ =>
        {
            if (site.Files.Plans.Read()![0] is var now && now != plans)
                quiet.Restart();
            plans = now;
            return quiet.Elapsed >= QuietTime;
        });
    }

    private static void Demand(bool holds, string problem)
    {
        if (!holds)
            throw new InvalidOperationException(problem);
    }

    private async Task<Usage> MeasureAsync(Func<Task> part)
    {
        var leader = site.Real.Leader;
        var before = Usage.Of(site);
        await part();
        Demand(
            site.Real.Leader == leader,
            $"{leader.Name} lost the lead, although nothing had happened to it.\n{site.Real.Stories}"
        );
        return Usage.Of(site).Minus(before);
    }

    private async Task WhenReplacedAsync(Tally before, int count)
    {
        var after = await site.WhenAsync($"{count} instances are replaced", it =>
            it.Stops >= before.Stops + count && it.Live == Instances && it.Serving == Instances
        );
        Demand(
            after.Starts == before.Starts + count,
            $"{after.Starts - before.Starts} instances were started to replace {count}."
        );
    }

    private Task WhenPlanningAsync() =>
        UntilAsync(["ps", SiteLists.Exclusive, "--json"], output =>
            JsonElement.Parse(output).GetProperty("complete").GetBoolean()
        );

    // First by the pickets, so that the leader is asked only a few times.
    private async Task WhenAllServeAsync()
    {
        await site.WhenAsync($"{Instances} instances serve", tally =>
            tally.Live == Instances && tally.Serving == Instances
        );
        await UntilAsync(["ps"], output =>
            output.Contains($"\n{Instances} instances: {Instances} serving,", StringComparison.Ordinal)
        );
    }

    private async Task UntilAsync(string[] arguments, Func<string, bool> holds) =>
        await Eventually.HoldsAsync(
            site.Limit,
            async () =>
            {
                var crux = site.Real.StartCrux(site.Real.Asked, [.. arguments, "--timeout", "2m"]);
                if (await crux.WaitForExitAsync(site.Limit, cancellationToken) == 0 && holds(crux.Out))
                    return null;
                await Task.Delay(LookPeriod, cancellationToken);
                return $"{crux.Story}\n{site.Real.Stories}";
            },
            cancellationToken
        );
}
