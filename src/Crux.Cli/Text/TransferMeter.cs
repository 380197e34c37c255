using Crux.Operations;

namespace Crux.Cli.Text;

/// <summary>Describes a transfer with a bar, its recent rate and the time left.</summary>
internal sealed class TransferMeter(long startBytes, TimeSpan startedAt)
{
    private const int BarWidth = 12;

    /// <summary>The rate is the mean over about this time.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(5);

    private readonly Queue<(long Bytes, TimeSpan At)> _samples = new([(startBytes, startedAt)]);

    public string Describe(long doneBytes, long totalBytes, TimeSpan now)
    {
        while (_samples.Count > 1 && now - _samples.Peek().At > Window)
            _samples.Dequeue();
        var rate =
            now > _samples.Peek().At
                ? (doneBytes - _samples.Peek().Bytes) / (now - _samples.Peek().At).TotalSeconds
                : 0;
        _samples.Enqueue((doneBytes, now));
        var speed = rate >= 1 ? $", {Words.Bytes((ulong)rate)}/s" : "";
        if (totalBytes <= 0)
            return Words.Bytes((ulong)doneBytes) + speed;
        var share = Math.Clamp((double)doneBytes / totalBytes, 0, 1);
        var left =
            rate >= 1 && share < 1
                ? $", {SpanText.Brief(TimeSpan.FromSeconds(Math.Min(Math.Ceiling((totalBytes - doneBytes) / rate), int.MaxValue)))} left"
                : "";
        return $"[{new string('#', (int)(share * BarWidth)).PadRight(BarWidth, '-')}] {(int)(100 * share)}% of {Words.Bytes((ulong)totalBytes)}{speed}{left}";
    }
}
