namespace Crux.Scheduling.Load;

/// <summary>Turns the reports of a node's gateways into the open requests of each service. A replaced gateway still has some.</summary>
internal sealed class RequestGauge
{
    /// <summary>A gateway reports five times a second. After this time it has ended or hangs, and a quiet service is idle.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(1.5);

    private readonly SortedDictionary<ulong, (Instant At, IReadOnlyList<RequestSample> Samples)> _gateways = [];
    private readonly SortedDictionary<string, Tally> _services = new(StringComparer.Ordinal);
    private int _reports;

    /// <summary>Whether a gateway counts requests.</summary>
    public bool IsCounting => _gateways.Count > 0;

    /// <summary>Those that are not idle.</summary>
    public IEnumerable<(string Service, int Target, double Open)> Services =>
        _services.Select(it => (it.Key, it.Value.Target, it.Value.Open));

    public void Add(ulong gateway, IReadOnlyList<RequestSample> samples, Instant now)
    {
        _gateways[gateway] = (now, samples);
        DropSilent(now);
        _reports++;
        foreach (var same in _gateways.Values.SelectMany(it => it.Samples).GroupBy(sample => sample.Service))
        {
            var tally = _services[same.Key] = _services.GetValueOrDefault(same.Key) ?? new();
            tally.Target = same.Max(it => it.Target);
            tally.SeenAt = now;
            // Requests pile up while a service starts, or waits for its database. More instances would not answer them.
            if (same.Any(it => it.IsAwaited) && !same.Any(it => it.HasAnswered))
                tally.Stalls++;
            else
                tally.Sum += same.Sum(it => it.Open);
        }
    }

    /// <summary>Makes one sample of the reports since the last call.</summary>
    public void EndPeriod(Instant now)
    {
        DropSilent(now);
        foreach (var (name, tally) in _services.ToList())
        {
            if (_reports > tally.Stalls)
                tally.Take((double)tally.Sum / (_reports - tally.Stalls));
            tally.Sum = 0;
            tally.Stalls = 0;
            if (now >= tally.SeenAt + Silence)
                _services.Remove(name);
        }
        _reports = 0;
    }

    private void DropSilent(Instant now)
    {
        foreach (var (gateway, _) in _gateways.Where(it => now >= it.Value.At + Silence).ToList())
            _gateways.Remove(gateway);
    }

    private sealed class Tally
    {
        private bool _hasJumped;

        public int Target { get; set; }

        public Instant SeenAt { get; set; }

        public long Sum { get; set; }

        public int Stalls { get; set; }

        public double Open { get; private set; }

        public void Take(double sample)
        {
            // A spike begins within a period, so only the sample after a jump shows all of it.
            var next = _hasJumped && sample > Open ? sample : Level.Next(Open, sample, Target);
            _hasJumped = sample > Open && Level.IsStep(Open, sample, Target);
            Open = next;
        }
    }
}
