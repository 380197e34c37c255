namespace Crux.Cli.Json;

/// <summary>Answer of <c>crux operator list</c>.</summary>
[AnswerOf("operator list")]
internal sealed record OperatorsJson(string RootKey, IReadOnlyList<OperatorJson> Operators);
