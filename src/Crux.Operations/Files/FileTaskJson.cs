namespace Crux.Operations.Files;

/// <summary>The answer of <c>crux files preload</c>, <c>pin</c>, <c>unpin</c>, <c>verify</c> and <c>rm</c>.</summary>
[AnswerOf("files preload", "files pin", "files unpin", "files verify", "files rm")]
public sealed record FileTaskJson(string Checksum, IReadOnlyList<FileTaskJson.NodeOutcome> Nodes)
{
    public sealed record NodeOutcome(string Node, string Outcome, string Problem);
}
