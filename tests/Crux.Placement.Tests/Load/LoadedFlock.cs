using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Load;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests.Load;

/// <summary>A simulated flock whose nodes measure the service web1. The first node serves its route.</summary>
internal sealed class LoadedFlock
{
    private readonly Dictionary<SimulatedNode, (LoadMeter Meter, ProctorMachine? Heard)> _links = [];
    private readonly Dictionary<int, double> _cpuSeconds = [];

    /// <param name="limits">The rest of the first line of web1.</param>
    public LoadedFlock(string limits, string lines, int nodes = 3)
    {
        Flock = SimulatedContainers.NewFlock(nodes);
        Flock.Invariant = Measure;
        Flock.Apply(ListOf(limits, lines));
        Flock.RunUntil("done");
    }

    public SimulatedFlock Flock { get; }

    /// <summary>The open requests.</summary>
    public int Open { get; set; }

    /// <summary>What all instances would use together.</summary>
    public double Cores { get; set; }

    /// <summary>The nodes that report no measurements.</summary>
    public HashSet<SimulatedNode> Silent { get; } = [];

    public ServiceState Web => StateView.Of(Snapshot, new() { Service = "web1" }).Services[0];

    public int Serving => Flock.Serving("web1");

    public List<Trouble> Troubles => [.. StateView.Of(Snapshot, new() { IncludeTroubles = true }).Troubles];

    /// <summary>As the driver reads it: measurements are newer than the last plan.</summary>
    private ProctorSnapshot Snapshot => Flock.Proctor.Snapshot with { Load = Flock.Proctor.Load };

    public static string ListOf(string limits, string lines) =>
        $"ingress on name == \"n1\"\nrun web1 {limits} {{\nport http\nroute \"shop.example\"\nwatch 0s\n{lines}\n}}";

    private void Measure()
    {
        foreach (var node in Flock.Nodes)
        {
            var (meter, heard) = _links.GetValueOrDefault(node, (new(), null));
            var proctor =
                node is { IsPowered: true, IsConnected: true } && !Silent.Contains(node) ? Flock.Proctor : null;
            _links[node] = (meter, proctor);
            if (proctor != heard)
            {
                heard?.Measure(node.Id, null, Flock.Now);
                meter.Reset();
            }
            if (node == Flock.Nodes[0])
                meter.AddRequests(
                    gateway: 1,
                    Open == 0 ? [] : [new("web1", 10, Open) { HasAnswered = Serving > 0 }],
                    Flock.Now
                );
            meter.EndPeriod(SamplesOf(node), node.Dean.Duties.CpuTargets, Flock.Now);
            if (proctor is not null && meter.Next(Flock.Now, TimeSpan.Zero) is { } report)
                proctor.Measure(node.Id, report, Flock.Now);
        }
    }

    private IEnumerable<CpuSample> SamplesOf(SimulatedNode node)
    {
        const double StepSeconds = 0.5;
        var serving = node.Running.Where(it => it.Phase == Contracts.Instances.InstancePhase.Serving);
        foreach (var status in serving.Where(_ => node.Dean.Duties.CpuTargets.ContainsKey("web1")))
        {
            _cpuSeconds[status.Pid] =
                _cpuSeconds.GetValueOrDefault(status.Pid) + (StepSeconds * Math.Min(1, Cores / Serving));
            yield return new("web1", status.Id, status.Pid, _cpuSeconds[status.Pid]);
        }
    }
}
