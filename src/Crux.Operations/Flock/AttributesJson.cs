namespace Crux.Operations.Flock;

/// <summary><c>crux node set --json</c> and <c>crux node unset --json</c>: all attributes of this node, after the change.</summary>
[AnswerOf("node set", "node unset")]
public sealed record AttributesJson(IReadOnlyDictionary<string, string> Attributes);
