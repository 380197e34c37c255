using System.Security.Cryptography;
using Crux.Machines.Health;
using Crux.Machines.Registry;
using Crux.Services.Health;
using Crux.Services.Steward;
using Microsoft.Extensions.Logging.Abstractions;

namespace Crux.Services.Tests.Steward;

/// <summary>A service of node 3 went while the leader changed, and the new steward, which began empty, was ready before it heard that node.</summary>
public sealed class HealthminderFeedTests : IAsyncLifetime
{
    private static readonly Instant Start = new(TimeSpan.TicksPerHour), Ready = Start + TimeSpan.FromSeconds(4), Later = Start + TimeSpan.FromMinutes(1);

    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly Member[] _members;
    private readonly StaticView _view;
    private readonly HealthminderDriver _driver;
    private readonly HealthminderFeed _feed;
    private readonly StewardMachine _steward;

    public HealthminderFeedTests()
    {
        _members = [.. Enumerable.Range(1, 3).Select(number => Members.Of($"node{number}", _key) with { Id = new(0, (ulong)number) })];
        _view = new StaticView(_members[0].Id, _members);
        _view.Change(view => view with { Leader = view.Self, Grade = LeaderGrade.Fenced, Token = new GroupToken(1, 1, 0) });
        _driver = new HealthminderDriver(_view, new NoPeers(), new HealthHistoryOptions(), journal: null, MonotonicClock.System, NullLoggerFactory.Instance);
        _feed = new HealthminderFeed(_driver);
        _steward = new StewardMachine(Start, _view.Current, new StewardOptions());
    }

    private static CancellationToken Quit => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _driver.Start();
        _feed.Begin(isInherited: false);
        Attend(new StewardMachine(Start, _view.Current, new StewardOptions()), Start, 3, Entry());
        _feed.End();
        _feed.Begin(isInherited: false);
        Attend(_steward, Start, 1);
        Attend(_steward, Start, 2);
        _steward.Tick(Ready, new StewardOutbox());
        _feed.Tell(Ready, _steward, []);
        Assert.Equal(HealthState.Up, (await ServiceAsync()).State);
    }

    /// <summary>As many had been heard as when it was compared last, and so it was not compared again: the service was up for ever.</summary>
    [Fact]
    public async Task It_is_found_missing_though_its_node_is_heard_in_the_place_of_one_that_left()
    {
        See(1, 3);
        Attend(_steward, Later, 3);

        Assert.Equal((HealthState.Down, "it went while the leader changed"), await ServiceAsync());
    }

    [Fact]
    public async Task It_is_found_missing_though_its_node_leaves_and_was_never_heard()
    {
        See(1, 2);

        Assert.Equal((HealthState.Down, "its node has left the flock"), await ServiceAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await _driver.DisposeAsync();
        _key.Dispose();
    }

    private void See(params int[] numbers)
    {
        _steward.See(Later, _view.Current with { Members = [.. numbers.Select(number => _members[number - 1])] }, new StewardOutbox());
        _feed.Tell(Later, _steward, []);
    }

    private void Attend(StewardMachine steward, Instant now, int number, params ServiceEntry[] entries)
    {
        var outbox = new StewardOutbox();
        Assert.True(steward.Open(now, (ulong)number, _members[number - 1].Id, outbox));
        steward.Receive(now, (ulong)number, new SnapshotReport([.. entries], 1) { Age = TimeSpan.FromMinutes(1) }, outbox);
        _feed.Tell(now, steward, outbox.News);
    }

    private async Task<(HealthState State, string Reason)> ServiceAsync()
    {
        var line = Assert.Single((await _driver.ReportAsync(new HealthQuestion(HealthLevel.Place, "", "", "", 0, long.MaxValue / 2, 1), Quit)).Lines);
        return (line.State, line.Reason);
    }

    private ServiceEntry Entry() => new()
    {
        Node = _members[2].Id, InstanceId = "id", Group = "demo", Instance = InstanceName.Parse("galumph2_3"), Address = _members[2].Address.WithPort(4000), NodeName = "node3",
        KeyHash = default, Status = ServiceStatus.Serving,
    };
}
