using System.Text;
using Crux.Placement.Logs;

namespace Crux.Monitoring.Shipping;

/// <summary>The lines of one request to a collector, with their labels. It does no IO.</summary>
/// <param name="ofNode">The labels that all instances of this node have.</param>
internal sealed class LogBatch(IReadOnlyList<(string Key, string Value)> ofNode)
{
    /// <summary>A batch is sent when it passes this size. A collector takes 4 MiB by default.</summary>
    private const int FullBytes = 512 << 10;

    /// <summary>What the time and the frame of a line add.</summary>
    private const int EntryBytes = 20;

    /// <summary>A longer line is cut. Loki refuses one above 256 KiB.</summary>
    private const int MaxLineBytes = 64 << 10;

    private const long NanosecondsPerMs = 1_000_000;

    private int _bytes;
    private string? _lastId;
    private ulong _lastTime;

    public ExportRequest Request { get; } = new();

    public bool IsFull => _bytes >= FullBytes;

    public void Add(LogOwner owner, ReadOnlySpan<byte> line, long unixMs)
    {
        if (owner.Id != _lastId)
        {
            Request.ResourceLogs.Add(
                new ResourceLogs { Resource = ResourceOf(owner), ScopeLogs = { new ScopeLogs() } }
            );
            _lastId = owner.Id;
            _lastTime = 0;
        }
        var text = Encoding.UTF8.GetString(line[..Math.Min(line.Length, MaxLineBytes)]).TrimEnd('\r');
        if (line.Length > MaxLineBytes)
            text += Launcher.Launching.OutputMarks.Cut(line.Length - MaxLineBytes);
        // A store orders by time, and drops a line that equals another of the same time. So those of one millisecond are a nanosecond apart.
        var time = (ulong)(unixMs * NanosecondsPerMs);
        _lastTime = _lastTime / NanosecondsPerMs == (ulong)unixMs && unixMs > 0 ? _lastTime + 1 : time;
        Request
            .ResourceLogs[^1]
            .ScopeLogs[0]
            .LogRecords.Add(
                new LogEntry
                {
                    TimeUnixNano = _lastTime,
                    Body = new() { StringValue = text },
                }
            );
        _bytes += Encoding.UTF8.GetByteCount(text) + EntryBytes;
    }

    private LogResource ResourceOf(LogOwner owner)
    {
        var service = ServiceNames.ApiOf(owner.Instance);
        (string Key, string Value)[] labels =
        [
            ("service.name", service),
            ("service.namespace", owner.List),
            ("service.version", owner.Instance),
            ("service.instance.id", $"{service}.{owner.Index}"),
            ("crux.instance.id", owner.Id),
            ("crux.horde", HordeNames.HordeOf(service)),
            .. ofNode,
        ];
        var set = labels.DistinctBy(it => it.Key).Where(it => it.Value.Length > 0);
        return new()
        {
            Attributes =
            {
                set.Select(it => new KeyValue
                {
                    Key = it.Key,
                    Value = new() { StringValue = it.Value },
                }),
            },
        };
    }
}
