using Crux.Operations;

namespace Crux.Cli.Json;

/// <summary>A link that <c>crux dashboard</c> or <c>crux api</c> prints.</summary>
[AnswerOf("dashboard", "api")]
internal sealed record LinkJson(string Url);
