using Crux.Monitoring.Events;
using Crux.Monitoring.Logging;
using Crux.Monitoring.Telemetry;
using Crux.System.Tests.Lab;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Crux.Monitoring.Tests;

/// <summary>What a node remembers between questions.</summary>
public sealed class HistoryTests
{
    [Fact]
    public void Events_outlive_a_crash_loop_and_a_restart_and_a_damaged_file_is_skipped()
    {
        using var directory = new LabDirectory();
        EventStore Open()
        {
            var opened = new EventStore(directory.In("events"), new(NullLoggerFactory.Instance));
            opened.Load();
            return opened;
        }
        File.WriteAllBytes(directory.In("events"), [0x12, 0xff]);
        var store = Open();
        store.Add(new() { Kind = "leader", Text = "first" });
        for (var i = 1; i <= 21_000; i++)
            store.Add(
                new()
                {
                    Kind = "instance",
                    Service = "web1",
                    Text = $"crash {i}",
                }
            );
        store.Save();

        var kept = Open().List();
        Assert.Equal((EventStore.MaxEvents, "first", "crash 21000"), (kept.Count, kept[0].Text, kept[^1].Text));
    }

    [Fact]
    public void Events_last_for_30_days_and_the_last_thousand_for_longer()
    {
        const long HourMs = 3_600_000;
        var store = new EventStore("unused", new(NullLoggerFactory.Instance));
        for (var hour = 0; hour <= 40 * 24; hour++)
            Array.ForEach(["a", "b", "c"], text => store.Add(new() { UnixMs = hour * HourMs, Text = text }));
        Assert.Equal(10 * 24 * HourMs, store.List()[0].UnixMs);

        store.Add(new() { UnixMs = 400 * 24 * HourMs });
        Assert.Equal(EventStore.MinEvents, store.Count);
    }

    [Fact]
    public void A_counter_does_not_fall_when_an_update_replaces_its_process()
    {
        var totals = new RunningTotals<string>();
        Assert.Equal(100, totals.Update([("web", "old", 100)])["web"]);
        Assert.Equal(103, totals.Update([("web", "old", 101), ("web", "new", 2)])["web"]);
        Assert.Equal(106, totals.Update([("web", "new", 5)])["web"]);
        Assert.Empty(totals.Update([]));
    }

    [Fact]
    public async Task A_log_level_reaches_a_later_instance_of_its_service_and_expires()
    {
        using var levels = new ServiceLevels(new MonotonicClock(TimeProvider.System));
        levels.Set("web1", "Shop", LogLevel.Debug, TimeSpan.FromHours(1));
        var updates = levels.FollowAsync(["web1_7"], TestContext.Current.CancellationToken);
        Assert.Equal(
            LogLevel.Debug,
            Assert.Single(await updates.FirstAsync(TestContext.Current.CancellationToken)).Level
        );
        Assert.Empty(levels.List(["web10_7"]));

        levels.Set("web1", "shop", LogLevel.Trace, TimeSpan.FromMilliseconds(20));
        await Eventually.HoldsAsync(
            TimeSpan.FromSeconds(30),
            () => levels.List(["web1_7"]).Count == 0 ? null : "it is still set",
            TestContext.Current.CancellationToken
        );
    }
}
