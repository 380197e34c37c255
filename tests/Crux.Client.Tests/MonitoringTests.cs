using System.Diagnostics.Metrics;
using Crux.Client.Logging;
using Crux.Protos;
using Microsoft.Extensions.Logging;

namespace Crux.Client.Tests;

public sealed class MonitoringTests
{
    [Fact]
    public void An_operators_level_wins_over_every_rule_of_its_category_until_it_ends()
    {
        var levels = new LiveLogLevels();
        using var logging = CruxHost.LoggingOf(
            ["--Logging:LogLevel:Default=Warning", "--Logging:Console:LogLevel:Shop.Orders=Error"],
            levels
        );
        ILogger[] loggers =
        [
            logging.CreateLogger("Shop.Orders"),
            logging.CreateLogger("Shop.Cart"),
            logging.CreateLogger("Shopping"),
        ];
        string Lowest() =>
            string.Join(' ', loggers.Select(logger => Enum.GetValues<LogLevel>().First(logger.IsEnabled)));
        static LogLevelOverride Set(string category, string level, int seconds) =>
            new()
            {
                Category = category,
                Level = level,
                ExpiresIn = new() { Seconds = seconds },
            };

        levels.Apply([Set("shop", "Debug", 600), Set("Shop.Cart", "Critical", 600)]);
        Assert.Equal("Debug Critical Warning", Lowest());
        levels.Apply([Set("", "Trace", 0)]);
        Assert.Equal("Error Warning Warning", Lowest());
        levels.Apply([]);
        Assert.Equal("Error Warning Warning", Lowest());
    }

    [Fact]
    public void The_wait_for_an_instance_has_buckets_for_milliseconds()
    {
        Histogram<double>? wait = null;
        ClientTelemetry.CountConnection(0);
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, _) =>
                wait ??= instrument.Name == "crux.client.wait" ? (Histogram<double>)instrument : null,
        };
        listener.Start();
        Assert.Equal(("s", 0.005), (wait!.Unit, wait.Advice!.HistogramBucketBoundaries![0]));
    }
}
