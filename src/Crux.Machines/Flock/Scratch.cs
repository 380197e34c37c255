using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock;

/// <summary>Memory that a machine needs within one call only, or has done with. It comes with the outbox, so thousands of machines with one owner need it once.</summary>
internal sealed class Scratch
{
    /// <summary>The payload that is being read.</summary>
    public byte[] Opened { get; } = new byte[FrameHeader.MaxPayloadBytes];

    /// <summary>The payload that is being written.</summary>
    public byte[] Draft { get; } = new byte[FrameHeader.MaxPayloadBytes];

    /// <summary>Room for its <see cref="Gossip.Sections"/>.</summary>
    public List<Gossip.RecordSection> Sections { get; } = [];

    /// <summary>Whom they brought.</summary>
    public ArrivalList Arrivals { get; } = new();

    /// <summary>What a comparison of views found that the other lacks.</summary>
    public List<(BlockId Block, SlotSet Slots)> ToSend { get; } = [];

    /// <summary>What it found that this node lacks.</summary>
    public List<(BlockId Block, SlotSet Slots)> ToWant { get; } = [];

    /// <summary>Blocks that are to be compared more closely.</summary>
    public List<BlockId> ToCompare { get; } = [];

    /// <summary>Empty ones that are to be used again, by whichever machine comes next: never more than were in use at once.</summary>
    public Stack<Gossip.BlockNews> SpareNews { get; } = new();
}
