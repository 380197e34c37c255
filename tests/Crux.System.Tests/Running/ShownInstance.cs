namespace Crux.System.Tests.Running;

/// <summary>One entry of <c>crux ps --json</c>.</summary>
internal sealed record ShownInstance(
    string Name,
    string Instance,
    string Node,
    string State,
    int? Pid,
    Dictionary<string, int> Ports,
    int Restarts,
    int Index
);
