namespace Crux.Cli.Json;

/// <summary>An order that was given.</summary>
[AnswerOf("node admission", "node approve", "node deny", "node revoke", "flock accept-loss", "trust revoke")]
internal sealed record OrderJson(string Order, ulong Sequence, IReadOnlyList<string> Nodes);
