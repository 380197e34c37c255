namespace Crux.Cli.Ingress;

/// <summary>The answer of <c>crux ingress ca</c>.</summary>
[AnswerOf("ingress ca")]
internal sealed record AuthorityJson(string Pem);
