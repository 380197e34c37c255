using System.Text;
using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests.Places;

/// <summary>Three simulated nodes that run web1 as a Compose file would give it.</summary>
internal sealed class ComposeFlock
{
    public const string Worker = "restart never by default\nstop-first",
        Published = "network private\nport tcp80 = 80 publish 8080";

    public ComposeFlock(string lines, string count = "")
    {
        Flock.ProbesMachines = true;
        Apply(lines, count);
    }

    public SimulatedFlock Flock { get; } = SimulatedContainers.NewFlock(3);

    public int Starts => Flock.Nodes.Sum(node => node.StartRequests);

    /// <summary>The node to which the only instance is assigned.</summary>
    public SimulatedNode Host => Flock.Nodes.Single(node => node.Name == Instance.Node);

    public InstanceState Instance => Assert.Single(Flock.State.Instances);

    /// <summary>For each container's files, its node and how many starts they have seen, as in "n1:2".</summary>
    public string Layers =>
        string.Join(' ', Flock.Nodes.SelectMany(node => node.Layers.Values.Select(starts => $"{node.Name}:{starts}")));

    public IEnumerable<Trouble> Troubles =>
        StateView.Of(Flock.Proctor.Snapshot, new() { IncludeTroubles = true }).Troubles;

    public void Apply(string lines, string count = "") =>
        Flock.RunContainers($"run web1 {count} {{\nimage\nlike docker\n{lines}\n}}", seconds: 40);

    public void Drain(SimulatedNode node) =>
        Flock.Write(IntentKeys.Drains + node.Id, Encoding.UTF8.GetBytes(node.Name));

    public void Restart(byte[]? request = null)
    {
        Flock.Write(IntentKeys.Restarts + "web1", request ?? []);
        Flock.Run(20);
    }

    /// <summary>From now on, two processes at once fail the test.</summary>
    public void ForbidOverlap() => Flock.Invariant = () => Assert.InRange(Flock.Running("web1").Count, 0, 1);
}
