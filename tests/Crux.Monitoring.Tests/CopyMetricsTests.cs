using System.Diagnostics.Metrics;
using Crux.Monitoring.Telemetry;
using Crux.Scheduling;

namespace Crux.Monitoring.Tests;

public sealed class CopyMetricsTests
{
    [Fact]
    public void A_folder_with_two_copies_is_measured_once_with_each_copy()
    {
        using var meter = new Meter("tests");
        VolumeState[] volumes =
        [
            RecordedNode.Volume,
            new(RecordedNode.Volume) { Id = "db1.0.log" },
            new() { Id = "a1.0.b" },
        ];
        CopyMetrics.AddTo(meter, () => volumes);
        var lines = new List<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, own) =>
        {
            if (instrument.Meter == meter)
                own.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>(
            (instrument, value, tags, _) =>
                lines.Add($"{instrument.Name} {string.Join(' ', tags.ToArray().Select(tag => tag.Value))} = {value}")
        );
        listener.Start();

        listener.RecordObservableInstruments();

        Assert.Contains("crux.volume.redundant db1.0 = 0", lines);
        Assert.Equal(
            [
                "crux.volume.copy.behind db1.0 n2 = 1073741824",
                "crux.volume.copy.primary db1.0 n1 = 1",
                "crux.volume.copy.state db1.0 n1 current = 1",
                "crux.volume.copy.state db1.0 n2 syncing = 1",
                "crux.volume.free db1.0 = 1073741824",
                "crux.volume.size db1.0 = 4294967296",
                "crux.volume.used db1.0 = 3221225472",
            ],
            lines.Where(line => !line.EndsWith("= 0", StringComparison.Ordinal)).Order(StringComparer.Ordinal)
        );
    }
}
