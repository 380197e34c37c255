namespace Crux.Operations.Trust;

/// <summary>Answer of <c>crux operator list</c>.</summary>
[AnswerOf("operator list")]
public sealed record OperatorsJson(string RootKey, IReadOnlyList<OperatorJson> Operators);
