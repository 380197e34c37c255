namespace Crux.Operations.Ingress;

/// <summary>The answer of <c>crux ingress ca</c>.</summary>
[AnswerOf("ingress ca")]
public sealed record AuthorityJson(string Pem);
