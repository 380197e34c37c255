namespace Crux.Operations.Flock;

/// <summary><c>crux node new-identity --json</c>: where the key went.</summary>
[AnswerOf("node new-identity")]
public sealed record NewIdentityJson(string Aside);
