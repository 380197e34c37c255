namespace Crux.Scheduling.Load;

/// <summary>Turns the CPU times of a node's instances into the use of each service.</summary>
internal sealed class CpuGauge
{
    /// <summary>An instance is cold for so long after it has begun to serve.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(20);

    private Dictionary<(string Id, int Pid), Process> _processes = [];

    /// <summary>By service. Nobody changes the values.</summary>
    public SortedDictionary<string, CpuLoad> Services { get; private set; } = [];

    /// <param name="targets">As in <see cref="Duties.CpuTargets"/>. It has the service of each sample.</param>
    public void Take(IEnumerable<CpuSample> samples, IReadOnlyDictionary<string, int> targets, Instant now)
    {
        var earlier = _processes;
        _processes = [];
        Services = new(StringComparer.Ordinal);
        foreach (var sample in samples)
        {
            var key = (sample.Id, sample.Pid);
            if (earlier.GetValueOrDefault(key) is not { } before || now <= before.At)
            {
                _processes[key] = new(now + WarmUp, now, sample.Seconds, Millis: 0);
                continue;
            }
            var used = 1_000 * Math.Max(0, sample.Seconds - before.Seconds) / (now - before.At).TotalSeconds;
            var target = targets[sample.Service];
            // Above the target a fall counts at once. Otherwise the relief from new instances would look too small, and cause more.
            var level = Math.Min(before.Millis, Math.Max(used, target));
            var millis = Level.Next(level, used, target);
            _processes[key] = new(before.WarmAt, now, sample.Seconds, millis);
            Add(sample.Service, (uint)millis, isWarm: now >= before.WarmAt);
        }
    }

    private void Add(string service, uint millis, bool isWarm)
    {
        var sum = Services[service] = Services.GetValueOrDefault(service) ?? new();
        if (isWarm)
        {
            sum.Warm++;
            sum.WarmMillis += millis;
        }
        else
        {
            sum.Cold++;
            sum.ColdMillis += millis;
        }
    }

    private sealed record Process(Instant WarmAt, Instant At, double Seconds, double Millis);
}
