namespace Crux.Operations.Hordes;

/// <summary>The answer of <c>crux horde peer list</c>.</summary>
[AnswerOf("horde peer list")]
public sealed record PeersJson(IReadOnlyList<PeersJson.Peer> Peers)
{
    public sealed record Peer(
        string Name,
        string State,
        string Flock,
        string Horde,
        IReadOnlyList<string> Exports,
        IReadOnlyList<string> Imports,
        IReadOnlyList<string> Failover
    );
}
