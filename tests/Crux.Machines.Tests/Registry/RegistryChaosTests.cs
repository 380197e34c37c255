using Crux.Machines.Registry;

namespace Crux.Machines.Tests.Registry;

/// <summary>Whatever happens to a flock: once it is quiet, everybody is told of exactly those who live.</summary>
public sealed class RegistryChaosTests
{
    private const int Rounds = 4, Steps = 400;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, (int)Sweep.Seeds(50))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void After_each_storm_everybody_is_told_of_exactly_those_who_live_and_nobody_talks_on(int seed)
    {
        var chaos = new RegistryChaos(seed);
        for (var round = 1; round <= Rounds; round++)
        {
            for (var step = 0; step < Steps; step++)
                chaos.Disturb();
            if (round == Rounds)
                chaos.Heal();
            chaos.Rest(TimeSpan.FromSeconds(60));
            foreach (var (leader, sites) in chaos.Led)
                Check(chaos, leader, sites);
        }

        Assert.Empty(chaos.Net.Watched.Breaches);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void No_change_of_leaders_and_no_broken_stream_takes_a_living_service_from_anybody_who_knew_it(int seed)
    {
        var chaos = new RegistryChaos(seed, isSteady: true);
        var known = new HashSet<(int Site, string Line)>();
        for (var step = 0; step < Rounds * Steps; step++)
        {
            chaos.Disturb();
            var living = chaos.Net.Sites.SelectMany(site => chaos.RunningOn(site).Select(point => $"{site.Number} {point.InstanceId}")).ToHashSet();
            known.RemoveWhere(it => !living.Contains(it.Line));
            foreach (var site in chaos.Net.Sites)
            {
                var now = site.Answers.Values.SelectMany(Entries).Select(entry => $"{entry.Node.Low} {entry.InstanceId}").ToHashSet();
                Assert.DoesNotContain(known, it => it.Site == site.Number && !now.Contains(it.Line));
                known.UnionWith(now.Where(living.Contains).Select(line => (site.Number, line)));
            }
        }
    }

    private static void Check(RegistryChaos chaos, RegistrySite leader, IReadOnlyList<RegistrySite> sites)
    {
        var living = sites.SelectMany(site => chaos.RunningOn(site).Select(point => $"{site.Number} {point.InstanceId} {point.Instance} {point.Address[8..]} {point.Status}"))
            .Order(StringComparer.Ordinal).ToList();
        Assert.Equal(living, Lines(leader.Steward!.Entries));
        foreach (var site in sites)
        {
            Assert.Equal(StewardPhase.Ready, site.Reeve.Steward);
            foreach (var (selector, answer) in site.Answers)
            {
                Assert.True(answer.IsComplete);
                Assert.Equal(living.Where(line => line.Contains($" {selector.Api}_", StringComparison.Ordinal)), Lines(Entries(answer)));
            }
        }
        var (said, reports) = (chaos.Net.Said.Count, chaos.Net.Reports);
        chaos.Idle(TimeSpan.FromSeconds(30));
        Assert.Equal(said, chaos.Net.Said.Count);
        Assert.InRange(chaos.Net.Reports - reports, 0, 4 * chaos.Net.Sites.Count);
    }

    private static IEnumerable<ServiceEntry> Entries(ReeveAnswer answer) => answer.Ranked.Offered.Concat(answer.Ranked.LeftOut).Select(offer => offer.Entry);

    private static IEnumerable<string> Lines(IEnumerable<ServiceEntry> entries) =>
        entries.Select(entry => $"{entry.Node.Low} {entry.InstanceId} {entry.Instance} {entry.Address.Port} {entry.Status}").Order(StringComparer.Ordinal);
}
