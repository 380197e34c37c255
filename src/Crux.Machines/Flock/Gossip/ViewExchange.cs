using System.Runtime.InteropServices;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Election;
using Crux.Machines.Flock.Keys;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Gossip;

/// <summary>
/// What two nodes do whose views differ. Where little differs: hashes of blocks first; where much does, maps of a part's blocks at
/// once. A map is answered with the records that its sender lacks, and with what it has that the answerer lacks. Nobody leads it,
/// nothing is awaited, each datagram is useful on its own.
/// </summary>
internal sealed class ViewExchange(FlockState state, Mail mail)
{
    /// <summary>Members of a part that a newcomer asks one other for: some eight datagrams of records.</summary>
    public const int HungryPartMembers = 800;

    /// <summary>Datagrams sent in answer to others' exchanges at once, and a second. A responder found by hundreds answers those it can; the others ask elsewhere.</summary>
    public const int AnswerBurst = 256;

    /// <inheritdoc cref="AnswerBurst"/>
    public const double AnswersPerSecond = 600;

    /// <summary>Datagrams with records in answer to one request.</summary>
    public const int MaxAnswers = 12;

    private readonly TokenBucket _answers = new(AnswerBurst, AnswersPerSecond);
    private Instant _showDue;

    private List<(BlockId Block, SlotSet Slots)> ToSend => state.Outbox.Scratch.ToSend;

    private List<(BlockId Block, SlotSet Slots)> ToWant => state.Outbox.Scratch.ToWant;

    private List<BlockId> ToCompare => state.Outbox.Scratch.ToCompare;

    /// <summary>Asks with nothing but hashes of the blocks of one part.</summary>
    /// <returns>The bytes it took.</returns>
    public int SendHashes(MemberRecord peer, ViewPart part)
    {
        var message = Begin(MessageKind.Sync);
        part.Write(ref message);
        var cursor = default(BlockCursor);
        for (var place = 0; place < state.View.Blocks.Count; place++)
        {
            if (LiveIn(part, place) is not { } block)
                continue;
            if (message.Room < BlockCursor.MaxBytes + sizeof(uint))
                break;
            cursor.Write(ref message, block.Id);
            message.UInt32(BlockMap.HashOf(block));
        }
        mail.Send(peer, message);
        return message.Length;
    }

    /// <summary>Asks with maps of the blocks of one part.</summary>
    /// <returns>The bytes it took.</returns>
    public int SendMaps(MemberRecord peer, ViewPart part)
    {
        var message = Begin(MessageKind.Maps);
        message.Byte(1);
        part.Write(ref message);
        var cursor = default(BlockCursor);
        for (var place = 0; place < state.View.Blocks.Count; place++)
        {
            if (LiveIn(part, place) is not { } block)
                continue;
            if (message.Room < BlockCursor.MaxBytes + BlockMap.MaxBytes)
                break;
            BlockMap.Write(ref message, ref cursor, block, block.Id);
        }
        mail.Send(peer, message);
        return message.Length;
    }

    /// <summary>The part size at which all its hashes fit one datagram.</summary>
    public byte BitsForHashes() => BitsFor(static _ => sizeof(uint));

    /// <summary>The part size at which all its maps fit one datagram.</summary>
    public byte BitsForMaps() => BitsFor(static live => live == 0 ? 0 : BlockMap.SizeOf(live));

    /// <summary>Shows a claim to a member that holds another, or none.</summary>
    public void Show(MemberRecord peer, LeaderClaim claim)
    {
        // Those who lag beat more often, and what their beats say is old: to answer each would keep a slow flock behind for ever.
        if (state.Now < _showDue || !_answers.TryTake(state.Now))
            return;
        _showDue = state.Now + state.Pace.Lag;
        var message = mail.Write(MessageKind.Gossip);
        GossipCodec.WriteHead(ref message, claim);
        mail.Send(peer, message);
    }

    /// <summary>Tells a member that asked that both views are the same.</summary>
    public void Agree(MemberRecord peer)
    {
        if (!_answers.TryTake(state.Now))
            return;
        var message = mail.Write(MessageKind.Agree);
        state.Summarise().Write(ref message);
        mail.Send(peer, message);
    }

    /// <summary>Answers hashes of a part's blocks with maps of those that differ.</summary>
    public bool OnHashes(MemberRecord peer, ref WireReader reader)
    {
        var part = ViewPart.Read(ref reader);
        var cursor = default(BlockCursor);
        ToCompare.Clear();
        var (mine, at) = (state.View.Blocks, 0);
        while (!reader.AtEnd && !reader.Failed)
        {
            var (id, hash) = (cursor.Read(ref reader), reader.UInt32());
            for (; at < mine.Count && mine.IdAt(at).CompareTo(id) < 0; at++)
                MapIfLacking(part, at);
            if (at < mine.Count && mine.IdAt(at) == id)
            {
                if (BlockMap.HashOf(mine[at]) != hash)
                    ToCompare.Add(id);
                at++;
            }
            else
            {
                ToCompare.Add(id);
            }
        }
        if (reader.Failed)
            return false;
        for (; at < mine.Count; at++)
            MapIfLacking(part, at);
        SendMaps(peer);
        return true;
    }

    /// <summary>Answers maps with the records that the other lacks, and asks for those that this node lacks.</summary>
    public bool OnMaps(MemberRecord peer, ref WireReader reader)
    {
        ToSend.Clear();
        ToWant.Clear();
        ToCompare.Clear();
        var isWhole = reader.Byte() == 1;
        var part = isWhole ? ViewPart.Read(ref reader) : default;
        var cursor = default(BlockCursor);
        var (mine, at) = (state.View.Blocks, 0);
        while (!reader.AtEnd && !reader.Failed)
        {
            var map = BlockMap.Read(ref reader, ref cursor);
            if (reader.Failed)
                return false;
            for (; isWhole && at < mine.Count && mine.IdAt(at).CompareTo(map.Block) < 0; at++)
                SendIfLacking(part, at);
            if (isWhole && at < mine.Count && mine.IdAt(at) == map.Block)
                at++;
            Compare(map, state.View.FindBlock(map.Block));
        }
        if (reader.Failed)
            return false;
        for (; isWhole && at < mine.Count; at++)
            SendIfLacking(part, at);
        SendRecords(peer);
        SendWants(peer);
        SendPrints(peer);
        return true;
    }

    /// <summary>
    /// Tells a member whose end it has not heard of. It offers their records where a comparison shows it that they are missing here, and
    /// would learn nothing else from its own questions.
    /// </summary>
    public void Correct(MemberRecord peer, List<(BlockId Block, SlotSet Slots)> ended)
    {
        if (ended.Count == 0)
            return;
        ToSend.Clear();
        foreach (var (id, slots) in ended)
        {
            if (state.View.FindBlock(id) is { } block)
                ToSend.Add((id, slots.And(block.Held)));
        }
        SendRecords(peer);
    }

    /// <summary>Answers fingerprints with the records that look different, and asks for the other's.</summary>
    public bool OnPrints(MemberRecord peer, ref WireReader reader)
    {
        ToSend.Clear();
        ToWant.Clear();
        var nonce = reader.UInt32();
        var cursor = default(BlockCursor);
        while (!reader.AtEnd && !reader.Failed)
        {
            var id = cursor.Read(ref reader);
            var slots = BlockMap.ReadSlots(ref reader);
            var prints = reader.Take(slots.Count);
            if (reader.Failed)
                return false;
            if (state.View.FindBlock(id) is not { } block)
                continue;
            var (differ, seen) = (default(SlotSet), 0);
            for (var slot = slots.Next(0); slot >= 0; slot = slots.Next(slot + 1), seen++)
            {
                if (block.Held.Has(slot) && PrintOf(block, slot, nonce) != prints[seen])
                    differ.Add(slot);
            }
            if (differ.IsEmpty)
                continue;
            ToSend.Add((id, differ));
            ToWant.Add((id, differ));
        }
        if (reader.Failed)
            return false;
        SendRecords(peer);
        SendWants(peer);
        return true;
    }

    public bool OnWant(MemberRecord peer, ref WireReader reader)
    {
        ToSend.Clear();
        var cursor = default(BlockCursor);
        while (!reader.AtEnd && !reader.Failed)
        {
            var (id, slots) = (cursor.Read(ref reader), BlockMap.ReadSlots(ref reader));
            if (reader.Failed || state.View.FindBlock(id) is null)
                continue;
            ToSend.Add((id, slots));
        }
        if (reader.Failed)
            return false;
        foreach (ref var wanted in CollectionsMarshal.AsSpan(ToSend))
            wanted.Slots = wanted.Slots.And(state.View.FindBlock(wanted.Block)!.Held);
        SendRecords(peer);
        return true;
    }

    // Salted by the nonce: a record that looks alike by chance looks different next time.
    private static byte PrintOf(ViewBlock block, int slot, uint nonce) => (byte)Mix.Two(MemberRecord.HashOf(block.Key, slot, block.LifeAt(slot)), nonce);

    private byte BitsFor(Func<int, int> sizeOf)
    {
        var (blocks, total, before) = (state.View.Blocks, 0, (BlockId?)null);
        for (var place = 0; place < blocks.Count; place++)
        {
            if (sizeOf(blocks.LiveAt(place)) is var size and > 0 && blocks.IdAt(place) is var id)
                (total, before) = (total + BlockCursor.SizeOf(before, id) + size, id);
        }
        return ViewPart.BitsFor(total, FrameHeader.MaxPayloadBytes * 3 / 4);
    }

    // The block at a place of the view, if it belongs to the part and somebody lives there.
    private ViewBlock? LiveIn(ViewPart part, int place) =>
        state.View.Blocks is var blocks && blocks.LiveAt(place) > 0 && part.Holds(blocks.LotAt(place)) ? blocks[place] : null;

    // Whoever asks says which life of its slot it is in and what its view comes to: a member that has not heard of it yet can answer it.
    private WireWriter Begin(MessageKind kind)
    {
        var message = mail.Write(kind);
        // Whoever has forgotten the eviction would take a living one in at its word.
        RecordCodec.WriteLife(ref message, state.IsOut ? state.Me.Record with { Status = RecordStatus.Evicted } : state.Me.Record);
        state.Summarise().Write(ref message);
        return message;
    }

    private void MapIfLacking(ViewPart part, int place)
    {
        if (LiveIn(part, place) is { } block)
            ToCompare.Add(block.Id);
    }

    private void SendIfLacking(ViewPart part, int place)
    {
        if (LiveIn(part, place) is { } block)
            ToSend.Add((block.Id, block.Live));
    }

    private void Compare(in BlockMap theirs, ViewBlock? mine)
    {
        if (mine is null)
        {
            ToWant.Add((theirs.Block, theirs.Slots));
            return;
        }
        if (BlockMap.HashOf(mine) == theirs.Hash)
            return;
        var (lacking, wanted) = (mine.Live.Without(theirs.Slots), theirs.Slots.Without(mine.Held));
        // Of what they believe alive and is known here to have ended, they are told.
        var ended = theirs.Slots.And(mine.Held).Without(mine.Live);
        lacking.Add(ended);
        if (!lacking.IsEmpty)
            ToSend.Add((mine.Id, lacking));
        if (!wanted.IsEmpty)
            ToWant.Add((mine.Id, wanted));
        // Maps don't tell who is unreachable: after a split that may differ too, while what is lacking takes its time. And of one that is evicted here
        // and not there, because it comes and goes, both may differ for minutes: all others must not wait for that.
        if ((lacking.Without(ended).IsEmpty && wanted.IsEmpty) || mine.ReachableCount < mine.LiveCount)
            ToCompare.Add(mine.Id);
    }

    private void SendRecords(MemberRecord peer)
    {
        for (int next = 0, sent = 0; next < ToSend.Count && sent < MaxAnswers && _answers.TryTake(state.Now); sent++)
        {
            var message = mail.Write(MessageKind.Gossip);
            GossipCodec.WriteHead(ref message, []);
            var cursor = default(BlockCursor);
            while (next < ToSend.Count && message.Room >= GossipCodec.RoomForRecord)
            {
                var (id, slots) = ToSend[next];
                if (state.View.FindBlock(id) is { } block)
                    RecordSection.Write(ref message, ref cursor, block, ref slots, hops: 0);
                else
                    slots = default;
                ToSend[next] = (id, slots);
                if (slots.IsEmpty)
                    next++;
            }
            mail.Send(peer, message);
        }
    }

    private void SendWants(MemberRecord peer)
    {
        if (ToWant.Count == 0 || !_answers.TryTake(state.Now))
            return;
        var message = mail.Write(MessageKind.Want);
        var cursor = default(BlockCursor);
        foreach (var (id, slots) in ToWant)
        {
            if (message.Room < BlockCursor.MaxBytes + BlockMap.MaxBytes)
                break;
            cursor.Write(ref message, id);
            BlockMap.WriteSlots(ref message, slots);
        }
        mail.Send(peer, message);
    }

    // Both hold the same slots, and something else of one: a byte of each tells of which.
    private void SendPrints(MemberRecord peer)
    {
        if (ToCompare.Count == 0 || !_answers.TryTake(state.Now))
            return;
        var nonce = (uint)state.Random.NextUInt64();
        var message = mail.Write(MessageKind.Blocks);
        message.UInt32(nonce);
        var cursor = default(BlockCursor);
        foreach (var id in ToCompare)
        {
            var block = state.View.FindBlock(id)!;
            if (message.Room < BlockCursor.MaxBytes + BlockMap.MaxBytes + block.LiveCount)
                break;
            cursor.Write(ref message, id);
            BlockMap.WriteSlots(ref message, block.Live);
            for (var slot = block.Live.Next(0); slot >= 0; slot = block.Live.Next(slot + 1))
                message.Byte(PrintOf(block, slot, nonce));
        }
        mail.Send(peer, message);
    }

    private void SendMaps(MemberRecord peer)
    {
        for (int next = 0, sent = 0; next < ToCompare.Count && sent < MaxAnswers && _answers.TryTake(state.Now); sent++)
        {
            var message = Begin(MessageKind.Maps);
            message.Byte(0);
            var cursor = default(BlockCursor);
            for (; next < ToCompare.Count && message.Room >= BlockCursor.MaxBytes + BlockMap.MaxBytes; next++)
                BlockMap.Write(ref message, ref cursor, state.View.FindBlock(ToCompare[next]), ToCompare[next]);
            mail.Send(peer, message);
        }
    }
}
