using Crux.Machines.Health;
using Crux.Machines.Tests.Registry;

namespace Crux.Machines.Tests.Health;

/// <summary>Leaders come and go in every way, and with them who keeps the history.</summary>
public sealed class HealthChaosTests
{
    private const int Rounds = 4, Steps = 400;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, (int)Sweep.Seeds(50))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void After_each_storm_the_history_says_of_every_place_how_it_stands_and_never_goes_back(int seed)
    {
        var chaos = new RegistryChaos(seed, voters: [1, 2, 3, 4, 5]);
        var minders = new Minders(chaos.Net);
        for (var round = 0; round < Rounds; round++)
        {
            for (var step = 0; step < Steps; step++)
            {
                chaos.Disturb();
                if (step % 10 == 0)
                    minders.Follow();
            }
            chaos.Rest(TimeSpan.FromSeconds(60), minders.Follow);
            foreach (var (leader, sites) in chaos.Led)
                Check(chaos, minders, leader, sites);
        }
    }

    private static void Check(RegistryChaos chaos, Minders minders, RegistrySite leader, IReadOnlyList<RegistrySite> sites)
    {
        var report = minders.Report(leader);
        var there = sites.SelectMany(site => chaos.RunningOn(site).Select(point => (Place: $"{point.Instance} node{site.Number}", point.Status))).ToLookup(it => it.Place, it => it.Status);
        Assert.Empty(there.Select(place => place.Key).Except(report.Select(PlaceOf)));
        foreach (var line in report)
        {
            var times = line.Changes.Select(change => change.AtUnixMs);
            Assert.Equal(times.Order(), times);
            HealthState[] expected = there[PlaceOf(line)].Select(StateOf).DefaultIfEmpty(HealthState.Left).Max(RankOf) switch
            {
                3 => [HealthState.Up], 2 => [HealthState.Draining], 1 => [HealthState.Down], _ => [HealthState.Down, HealthState.Left],
            };
            Assert.True(expected.Contains(line.State), $"{PlaceOf(line)} is {line.State} ({line.Reason}), and should be {expected[0]}");
        }
        // A follower may remember more than a leader that could not ask it.
        foreach (var site in sites)
            Assert.Empty(report.Select(Text).Except(minders.Report(site).Select(Text)));
    }

    private static string PlaceOf(HealthLine line) => $"{line.Name} {line.Node}";

    private static string Text(HealthLine line) => $"{PlaceOf(line)} {line.State}";

    private static HealthState StateOf(ServiceStatus status) =>
        status switch { ServiceStatus.Serving or ServiceStatus.Degraded => HealthState.Up, ServiceStatus.Draining => HealthState.Draining, _ => HealthState.Down };

    private static int RankOf(HealthState state) => state switch { HealthState.Up => 3, HealthState.Draining => 2, HealthState.Down => 1, _ => 0 };
}
