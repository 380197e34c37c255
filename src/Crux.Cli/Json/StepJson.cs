namespace Crux.Cli.Json;

/// <summary>One step of a build.</summary>
internal sealed record StepJson(
    IReadOnlyList<string> Outputs,
    IReadOnlyList<string> Inputs,
    string State,
    string Reason,
    string Output
);
