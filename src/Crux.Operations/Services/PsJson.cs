namespace Crux.Operations.Services;

/// <summary>The answer of <c>crux ps</c>. The instances must come first, because they are written while they arrive.</summary>
[AnswerOf("ps")]
public sealed record PsJson(List<InstanceJson> Instances, bool Complete, List<string> Warnings);
