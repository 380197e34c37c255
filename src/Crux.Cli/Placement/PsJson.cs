namespace Crux.Cli.Placement;

/// <summary>The answer of <c>crux ps</c>.</summary>
internal sealed record PsJson(List<InstanceJson> Instances, bool Complete);
