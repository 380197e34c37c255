namespace Crux.Contracts;

/// <summary>What a node and its launcher both know of the node's sockets.</summary>
public static class NodeSockets
{
    /// <summary>The flock's port, for UDP and TCP.</summary>
    public const int DefaultPort = 23123;

    /// <summary>The longest path of a Unix socket that Linux takes.</summary>
    public const int MaxPathBytes = 107;
}
