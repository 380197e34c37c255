namespace Crux.Operations.Flock;

/// <summary>One step of the node's start-up.</summary>
public sealed record BootStepJson(
    string Name,
    string State,
    double TookSeconds,
    string WaitsFor,
    string Problem,
    IReadOnlyList<string> After
);
