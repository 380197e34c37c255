namespace Crux.Cli.Placement;

/// <summary>The answer of <c>crux ps</c>. The instances must come first, because they are written while they arrive.</summary>
[AnswerOf("ps")]
internal sealed record PsJson(List<InstanceJson> Instances, bool Complete, List<string> Warnings);
