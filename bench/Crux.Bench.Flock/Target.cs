using Crux.Simulator.Scenarios;
using Crux.Simulator.Scenarios.Running;

namespace Crux.Bench.Flock;

/// <summary>One row of the table of figures.</summary>
/// <param name="What">What is measured.</param>
/// <param name="Scenario">What is run.</param>
/// <param name="Counts">How the values of several seeds are compared with the limit.</param>
/// <param name="Limit">The limit that the figure should keep.</param>
/// <param name="Unit">The figure's unit.</param>
/// <param name="Figure">Reads the figure from a run; null if the run never reached it.</param>
internal sealed record Target(string What, ScenarioFile Scenario, Counts Counts, double Limit, string Unit, Func<RunResult, double?> Figure)
{
    /// <summary>The scenario's name, size and loss.</summary>
    public string Variant => FormattableString.Invariant($"{Scenario.Name}, {Scenario.Nodes} nodes, loss {Scenario.Network.Loss}");
}
