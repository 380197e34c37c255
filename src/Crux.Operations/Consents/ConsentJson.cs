namespace Crux.Operations.Consents;

/// <summary>The lines that a node's consent file lacked.</summary>
/// <param name="Added">Whether it has them now.</param>
[AnswerOf("node consent")]
public sealed record ConsentJson(string File, IReadOnlyList<ConsentLineJson> Missing, bool Added);
