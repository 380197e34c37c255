using Crux.Launcher.Networks;
using Google.Protobuf;

namespace Crux.Picket.Networks;

/// <summary>Another node whose private instances call those of this one, or are called by them.</summary>
internal sealed class Peer(NodeId node, NetAddress address)
{
    private const int KeyBytes = 32;

    public NodeId Node => node;

    /// <summary>With the flock's port.</summary>
    public NetAddress Address { get; set; } = address;

    /// <summary>The newest that either side has brought.</summary>
    public LinkEnd End { get; set; } = new();

    /// <summary>Set if it has callers for this node.</summary>
    public LinkSide<CallerState, TargetState>? Calling { get; set; }

    /// <summary>Set if this node has callers for it.</summary>
    public LinkSide<TargetState, CallerState>? Called { get; set; }

    /// <summary>The instances of this node that it has been told of.</summary>
    public HashSet<string> ToldIds { get; set; } = [];

    /// <summary>Whether the flock has lost sight of it.</summary>
    public bool IsMissing { get; set; }

    /// <summary>Whether it is missing and its machine does not answer. All connections with it end.</summary>
    /// <remarks>It is still remembered. After a partition its instances then serve at once, long before the flock takes it back.</remarks>
    public bool IsDead { get; set; }

    /// <summary>Whether its link answers no probe.</summary>
    public bool IsSilent { get; set; }

    /// <summary>Whether it has described a device that this node can link to.</summary>
    public bool HasDevice =>
        End is { Key.Length: KeyBytes, Port: > 0 and <= ushort.MaxValue, Blocks.Count: > 0 }
        && End.Blocks.All(IsBlock)
        && End.Blocks.Distinct().Count() == End.Blocks.Count;

    /// <summary>Whether its device has this key of the node's own.</summary>
    public bool Knows(ByteString key) =>
        !key.IsEmpty && (Called?.Heard?.End?.PeerKey == key || Calling?.Heard?.End?.PeerKey == key);

    /// <summary>A node speaks only for its own addresses.</summary>
    public bool Has(uint instance) => End.Blocks.Contains(InstanceRange.BlockOf(instance).First);

    private static bool IsBlock(uint block) =>
        InstanceRange.BlockOf(block).First == block
        && !InstanceRange.Names.Contains(block)
        && NetAddress.V4(block, 0) is { IsAny: false, IsLoopback: false, IsLinkLocal: false, IsMulticast: false };
}
