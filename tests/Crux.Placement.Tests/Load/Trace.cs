using Crux.Khan;
using Crux.Khan.Model;
using Crux.Scheduling.Load;

namespace Crux.Placement.Tests.Load;

/// <summary>The real meters, sums and decision, around a model of a service. Each instance has a node, and a step is one second.</summary>
internal sealed class Trace
{
    public const string ByCpu = "cpu 1\nscale by cpu 50%",
        ByRequests = "port http\nroute \"a.example\"\nscale by requests 10";

    private static readonly NodeId Ingress = new(1, 0);
    private static readonly Dictionary<string, int> Targets = new() { ["web1"] = 500 };

    private readonly Service _statement;
    private readonly Random _random;
    private readonly Scaler _scaler = new(2);
    private readonly LoadBook _book = new();
    private readonly LoadMeter _ingress = new();
    private readonly List<Instance> _instances = [];
    private Instant _now = new(TimeSpan.TicksPerHour);

    /// <summary>It begins with two warm instances, and may have forty.</summary>
    public Trace(string lines, int seed)
    {
        _statement = Assert.Single(KhanList.Read($"run web1 min 2 max 40 {{\n{lines}\n}}").Services);
        _random = new(seed);
        Run(60, _ => 1);
        Counts.Clear();
        Reports = 0;
    }

    /// <summary>After each second.</summary>
    public List<int> Counts { get; } = [];

    public int Count => _scaler.Count;

    public int Reports { get; private set; }

    /// <summary>Each measurement is off by up to this share.</summary>
    public double Noise { get; set; }

    public int StartSeconds { get; set; } = 1;

    /// <summary>For so long after it has begun to serve, an instance uses all its CPU.</summary>
    public int WarmUpSeconds { get; set; }

    public bool Answers { get; set; } = true;

    /// <summary>As in a flock of this size.</summary>
    public int Nodes { get; set; } = 3;

    /// <summary>The difference that each change of the count has made.</summary>
    public List<int> Changes =>
        [.. Counts.Zip(Counts.Skip(1), (before, after) => after - before).Where(step => step != 0)];

    /// <summary>How often the count has changed its direction.</summary>
    public int Turns => Changes.Zip(Changes.Skip(1)).Count(pair => pair.First * pair.Second < 0);

    /// <param name="needAt">For each second: the number of instances at which the load would meet the target.</param>
    public void Run(int seconds, Func<int, double> needAt)
    {
        for (var second = 0; second < seconds; second++)
        {
            _now += LoadMeter.Period;
            FollowCount();
            var serving = _instances.FindAll(it => _now >= it.ServesAt);
            if (_statement.Program.Load.Requests > 0)
                MeasureRequests(needAt(second));
            else
                serving.ForEach(it => MeasureCpu(it, needAt(second) / serving.Count));
            _scaler.Look(new(_statement, _book["web1"], serving.Count) { HasAllRequests = true }, _now);
            Counts.Add(Count);
        }
    }

    private double Noisy(double value) => value * (1 + (Noise * ((2 * _random.NextDouble()) - 1)));

    private void FollowCount()
    {
        while (_instances.Count < Count)
            _instances.Add(
                new(new(0, (ulong)_instances.Count), _now + TimeSpan.FromSeconds(StartSeconds), WarmUpSeconds)
            );
        foreach (var stopped in _instances.Skip(Count))
            _book.Take(stopped.Node, null, _now);
        _instances.RemoveRange(Count, _instances.Count - Count);
    }

    private void MeasureRequests(double need)
    {
        var sample = new RequestSample("web1", 10, (int)Math.Round(Noisy(10 * need)))
        {
            IsAwaited = true,
            HasAnswered = Answers,
        };
        _ingress.AddRequests(gateway: 1, [sample], _now);
        _ingress.EndPeriod([], new Dictionary<string, int>(), _now);
        Send(Ingress, _ingress);
    }

    private void MeasureCpu(Instance instance, double ofTarget)
    {
        var isWarming = _now < instance.ServesAt + TimeSpan.FromSeconds(instance.WarmUpSeconds);
        instance.Seconds += isWarming ? 1 : Math.Min(1, Noisy(ofTarget / 2));
        instance.Meter.EndPeriod([new("web1", "id", 1, instance.Seconds)], Targets, _now);
        Send(instance.Node, instance.Meter);
    }

    private void Send(NodeId node, LoadMeter meter)
    {
        if (meter.Next(_now, Crux.Services.Stagger.PerMember * Nodes) is not { } report)
            return;
        Reports++;
        _book.Take(node, report, _now);
    }

    private sealed record Instance(NodeId Node, Instant ServesAt, int WarmUpSeconds)
    {
        public LoadMeter Meter { get; } = new();

        public double Seconds { get; set; }
    }
}
