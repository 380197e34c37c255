using Crux.Bench.Flock;
using Crux.Simulator.Scenarios;
using Microsoft.Extensions.Time.Testing;

namespace Crux.Simulator.Tests.Bench;

/// <summary>What the flock's bench says while it runs.</summary>
public sealed class TickerTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly List<string> _told = [];

    [Fact]
    public void One_line_comes_a_minute_however_often_runs_report()
    {
        var ticker = new Ticker(_clock, _told.Add);
        for (var second = 1; second <= 150; second++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            ticker.Reached("day", 7, 20 * second);
        }
        Assert.Equal(["  after 1 min: day, seed 7, at 1,200.0 s of virtual time", "  after 2 min: day, seed 7, at 2,400.0 s of virtual time"], _told);
    }

    [Fact]
    public void A_run_reports_to_it()
    {
        using var log = new StringWriter();
        var measurement = new Measurement(new Request("cold-1k", new(3, 3), 1), TextWriter.Null, log, _clock);
        _clock.Advance(Ticker.Period);
        measurement.Run([Targets.All[0] with { Scenario = ScenarioLibrary.Read("cold-1k") with { Nodes = 8 } }], TestContext.Current.CancellationToken);
        Assert.StartsWith("  after 1 min: cold-1k, 8 nodes, loss 0.01, seed 3", log.ToString(), StringComparison.Ordinal);
    }
}
