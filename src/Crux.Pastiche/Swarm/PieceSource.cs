namespace Crux.Pastiche.Swarm;

/// <summary>What a <see cref="PiecePicker"/> knows about one neighbour. Each neighbour has at most one request open.</summary>
/// <param name="isNear">Whether it is in this node's rack.</param>
internal sealed class PieceSource(int words, bool isNear)
{
    public bool IsNear => isNear;

    /// <summary>One bit for each piece that it has.</summary>
    public ulong[] Pieces { get; } = new ulong[words];

    /// <summary>How many pieces it has announced one by one. It stays 0 for a neighbour that was complete from the start.</summary>
    public int Announced { get; set; }

    public bool IsComplete { get; set; }

    /// <summary>The piece that it asks this node to take next.</summary>
    public int? Suggestion { get; set; }

    public int? Requested { get; set; }

    public TimeSpan RequestedAt { get; set; }

    /// <summary>How long its last piece took; zero before the first.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>How many answers in a row brought nothing new.</summary>
    public int QuietPolls { get; set; }
}
