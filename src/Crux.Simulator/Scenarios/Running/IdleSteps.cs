using System.Globalization;

namespace Crux.Simulator.Scenarios.Running;

/// <summary>Tells of a step that would do less than its file says: a run that held without its fault shows nothing.</summary>
internal static class IdleSteps
{
    /// <summary>What the step lacks, in words; null where it can be done to these nodes.</summary>
    public static string? FindProblem(Step step, IReadOnlyList<int> nodes, FlockSimulation world)
    {
        var fit = nodes.Where(node => Fits(step.Kind, world.Nodes[node])).ToHashSet();
        if (fit.Count == 0)
            return $"there was no node to do this to{(step.Kind != StepKind.PowerOn && !world.Nodes.Any(node => node.IsOn) && world.Now == TimeSpan.Zero ? ", for none runs yet: await something first" : "")}";
        if (step.Nodes.Kind is NodePickKind.Some or NodePickKind.First && nodes.Count < step.Nodes.Count)
            return string.Create(CultureInfo.InvariantCulture, $"this is for {step.Nodes.Count} nodes, and there were {nodes.Count}");
        if (step.Nodes.Kind == NodePickKind.Numbers && fit.Count < nodes.Count)
            return string.Create(CultureInfo.InvariantCulture, $"node{nodes.First(node => !fit.Contains(node))} {(step.Kind == StepKind.PowerOn ? "is on already" : "does not run")}");
        return step.Kind is StepKind.Partition or StepKind.OneWay && nodes.Count == world.Count ? "these are all nodes, so there is nobody to cut them off from" : null;
    }

    private static bool Fits(StepKind kind, SimulatedNode node) => kind switch
    {
        StepKind.PowerOn => !node.IsOn,
        StepKind.Crash => node.IsOn,
        StepKind.Leave or StepKind.Pause => node.IsRunning,
        _ => true,
    };
}
