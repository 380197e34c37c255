using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Gossip;

namespace Crux.Machines.Flock.Membership;

/// <summary>What the members of a flock that grew long ago know of each other: made once, and taken in by each of ten thousand.</summary>
public sealed class Recollection
{
    /// <summary>Of these members, as they live now.</summary>
    public Recollection(IEnumerable<FlockMachine> members)
    {
        // In the order of their addresses: so blocks are filled one after the other, and from the front.
        var inOrder = members.Select(member => member.State).OrderBy(state => state.Self.Address).ToList();
        Sections = Write([.. inOrder.Select(state => state.Me.Record)]);
        Blobs = [.. inOrder.Select(state => state.Blob)];
    }

    /// <summary>Their records, as gossip brings them.</summary>
    internal byte[] Sections { get; }

    internal NodeBlob[] Blobs { get; }

    private static byte[] Write(MemberRecord[] records)
    {
        var view = new ViewTable(records.Length);
        foreach (var record in records)
            view.Put(record, Instant.Zero);
        var writer = new WireWriter(new byte[records.Length * (RecordSection.MaxHeadBytes + GossipCodec.RoomForRecord)]);
        var cursor = default(BlockCursor);
        foreach (var block in view.Blocks)
        {
            var slots = block.Held;
            RecordSection.Write(ref writer, ref cursor, block, ref slots, hops: 0);
        }
        return writer.Written.ToArray();
    }
}
