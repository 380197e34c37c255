namespace Crux.Operations.Flock;

/// <summary>An order that was given.</summary>
[AnswerOf("node admission", "node approve", "node deny", "node revoke", "flock accept-loss", "trust revoke")]
public sealed record OrderJson(string Order, ulong Sequence, IReadOnlyList<string> Nodes);
