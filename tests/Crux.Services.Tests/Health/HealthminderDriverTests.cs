using System.Security.Cryptography;
using Crux.Machines.Health;
using Crux.Machines.Registry;
using Crux.Services.Health;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Crux.Services.Tests.Health;

public sealed class HealthminderDriverTests
{
    private const long Hour = 3_600_000;

    private static CancellationToken Quit => TestContext.Current.CancellationToken;

    private static ServiceEntry Entry => new()
    {
        Node = new NodeId(2, 2), NodeName = "node2", InstanceId = "a", Group = "crux", Instance = InstanceName.Parse("galumph2_3"), Address = NetAddress.V4(0x7f000001, 4000),
        Incarnation = 1, KeyHash = new KeyHash(1, 2, 3, 4), Status = ServiceStatus.Serving, ValidFor = TimeSpan.FromSeconds(15), Token = new GroupToken(1, 1, 1),
    };

    [Fact]
    public async Task A_term_that_ends_while_the_healthminder_is_busy_has_ended()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var self = Members.Of("node1", key);
        await using var driver = new HealthminderDriver(
            new StaticView(self.Id, self), new NoPeers(), new HealthHistoryOptions(), journal: null, MonotonicClock.System, NullLoggerFactory.Instance);
        while (driver.TryHear([], state: null))
        {
            // Until no more may wait.
        }

        var resigned = driver.ResignAsync();
        driver.Start();

        await resigned.WaitAsync(Quit);
        Assert.False((await driver.ReportAsync(new HealthQuestion(HealthLevel.Place, "", "", "", 0, 1, 1), Quit)).Leads);
    }

    /// <summary>What it remembered of the time before went on through all that the others had recorded meanwhile.</summary>
    [Fact]
    public async Task A_voter_that_was_cut_off_and_is_then_elected_learns_of_the_outages_meanwhile()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var self = Members.Of("node1", key);
        var time = new FakeTimeProvider(DateTimeOffset.UnixEpoch);
        await using var driver = new HealthminderDriver(
            new StaticView(self.Id, self), new NoPeers(), new HealthHistoryOptions(), journal: null, new MonotonicClock(time), NullLoggerFactory.Instance);
        driver.Start();
        var leader = new HealthminderMachine(1, "crux", new HealthHistoryOptions());
        var up = new RegistryNews(0, Entry, Departure: null, "");
        leader.Hear(0, up, []);
        await driver.AdoptAsync(leader.Export(), Quit);
        await driver.UnfollowAsync();
        leader.Hear(2 * Hour, new RegistryNews(0, Entry, DepartureKind.Failed, "no beat"), []);
        leader.Hear(3 * Hour, up, []);
        time.Advance(TimeSpan.FromHours(4));

        Assert.True(driver.TryHear([up], state: null));
        await driver.MergeAsync(leader.Export(), Quit);
        await driver.RecallAsync(Quit);

        var report = await driver.ReportAsync(new HealthQuestion(HealthLevel.Place, "", "", "", 0, 5 * Hour, 5), Quit);
        Assert.Equal("==x==", Assert.Single(report.Lines).Timeline);
    }

    [Theory, InlineData(5), InlineData(-5)]
    public async Task A_step_of_the_wall_clock_changes_no_duration(int hours)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var self = Members.Of("node1", key);
        var time = new SteppedTime();
        await using var driver = new HealthminderDriver(
            new StaticView(self.Id, self), new NoPeers(), new HealthHistoryOptions(), journal: null, new MonotonicClock(time), NullLoggerFactory.Instance);
        driver.Start();
        Assert.True(driver.TryHear([new RegistryNews(0, Entry, Departure: null, "")], state: null));
        await driver.WhereAsync(Quit);
        time.Advance(TimeSpan.FromHours(3));
        Assert.True(driver.TryHear([new RegistryNews(0, Entry, DepartureKind.Failed, "no beat")], state: null));
        await driver.WhereAsync(Quit);

        time.Step = TimeSpan.FromHours(hours);
        time.Advance(TimeSpan.FromHours(1));

        var report = await driver.ReportAsync(new HealthQuestion(HealthLevel.Place, "", "", "", driver.NowUnixMs - (12 * Hour), driver.NowUnixMs, 1), Quit);
        Assert.Equal(new HealthTally(0, 3 * Hour, 0, Hour, 0), Assert.Single(report.Lines).Tally);
    }

    private sealed class SteppedTime : FakeTimeProvider
    {
        public TimeSpan Step { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Step;

        public override long GetTimestamp() => base.GetUtcNow().Ticks;
    }
}
