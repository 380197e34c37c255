using Crux.Machines.Flock.Attributes;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Election;
using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Keys;
using Crux.Machines.Flock.Membership;
using Crux.Machines.Flock.Scan;

namespace Crux.Machines.Flock;

/// <summary>Opens datagrams, decides who may say what, and hands each message to the part that understands it.</summary>
internal sealed class Reception(
    FlockState state, Introductions introductions, ViewExchange exchange, ExchangeClock clock, BlobFetch blobs, BlobAnswers blobAnswers, Herald herald, Census census, Leadership leadership,
    DetectionParts detection, Settlement settlement, Goodbye goodbye, OrderExchange orders, Births births, ForeignFlocks foreigners, AttributeExchange attributes, KeyDesk keys, Clones clones, ElectionDesk election)
{
    private readonly List<LeaderClaim> _claims = [];

    /// <summary>Whether the last datagram was of a kind that makes nothing due but where a part's own deadline, the view, a blob or the claim shows it.</summary>
    public bool IsPlain { get; private set; }

    /// <summary>Whether it asked if anybody is there: the answer keeps nothing.</summary>
    public bool WasHello { get; private set; }

    public bool TryTake(NetAddress from, ReadOnlySpan<byte> datagram, out RejectReason reason)
    {
        (IsPlain, WasHello) = (false, false);
        var isOpen = state.Gate.TryOpen(state.Now, from, datagram, state.Outbox.Scratch.Opened, out var header, out var payload, out reason);
        // A doubt about this node may lie seconds back in its socket, or have found no room. Not for a beat: those that are behind would keep each other so.
        if (state.Pace.IsBehind && !(isOpen && payload is [(byte)MessageKind.Beat, ..]))
            detection.Pulse.Answer();
        if (!isOpen)
        {
            if (reason == RejectReason.UnknownKey)
                introductions.HelloUnread(from);
            return false;
        }
        var reader = new WireReader(payload);
        var kind = (MessageKind)reader.Byte();
        reason = RejectReason.WrongTier;
        if (!KeyPolicy.Allows(state.Now, header, kind, state.Gate.Ring))
        {
            keys.Remind(from, header.Salt);
            return false;
        }
        reason = RejectReason.NotAdmitted;
        if (IsShutOut(from, header))
            return false;
        reason = RejectReason.Malformed;
        WasHello = kind == MessageKind.Hello;
        IsPlain = kind is MessageKind.Hello or MessageKind.Beat or MessageKind.Agree or MessageKind.Sync or MessageKind.Maps or MessageKind.Blocks
            or MessageKind.Want or MessageKind.Gossip or MessageKind.WantBlobs or MessageKind.WantManyBlobs or MessageKind.Blobs
            or MessageKind.Arrival or MessageKind.ArrivalHeard;
        if (!header.IsBound)
        {
            return kind switch
            {
                MessageKind.Hello => introductions.OnHello(from, header.Salt, ref reader),
                MessageKind.Challenge => introductions.OnChallenge(from, header.Salt, ref reader),
                _ => false,
            };
        }
        switch (kind)
        {
            case MessageKind.Join:
                if (introductions.OnJoin(from, header.Salt, ref reader))
                    return Heard(from, header.Salt);
                reason = introductions.HasRefused ? RejectReason.NotAdmitted : reason;
                return false;
            case MessageKind.Welcome:
                if (!introductions.OnWelcome(from, header.Salt, ref reader, out var summary))
                    return false;
                if (state.View.TryGetLive(from, out var welcoming))
                    Compare(welcoming, summary);
                return Heard(from, header.Salt);
            case >= MessageKind.KeyState and <= MessageKind.KeyHeard:
                // Its welcome was lost: it holds this node for a member, gets no key as a stranger, and would take it for dead.
                if (kind == MessageKind.KeyState && KeyNews.TellsOfNoNotice(reader) && !(state.View.TryGetLive(from, out var held) && held.Salt == header.Salt))
                    introductions.HelloStranger(from);
                return keys.Take(from, header, kind, ref reader);
        }
        // Who is the copy of a member is told so before it is one.
        if (kind == MessageKind.Clone)
            return clones.OnProof(ref reader);
        if (kind is MessageKind.Sync or MessageKind.Maps)
            TakeAsker(from, header, reader);
        else if (state.View.IsForming && kind is MessageKind.Gossip or MessageKind.WantBlobs)
            TakeFellow(from, header);
        // Who is sealed and who is not yet may be strangers to each other, or members.
        if (kind == MessageKind.Birth && Births.IsForStrangers(reader.Peek()))
            return births.OnStranger(from, header.Salt, ref reader);
        if (!state.View.TryGetLive(from, out var sender) || sender.Salt != header.Salt)
        {
            // A leader's last letter may be overtaken by its goodbye.
            if (kind == MessageKind.Lease && state.View.FindMet(from) is { Record.Status: RecordStatus.Left } leaver && leaver.Record.Salt == header.Salt)
                return election.OnMessage(leaver, kind, ref reader);
            reason = RejectReason.Stranger;
            introductions.HelloStranger(from);
            return false;
        }
        Heard(from, header.Salt);
        return TryTakeView(sender, kind, ref reader) ?? TakeFromAcquaintance(state.View.Find(from)!, header, kind, ref reader);
    }

    // The generation before still opens for a minute, for those who are late; not for whom the one in use was made to leave out.
    private bool IsShutOut(NetAddress from, FrameHeader header) =>
        IsOfBefore(header)
        && state.View.BlobOf(from) is { } blob && blob.Salt == header.Salt && state.Admission.IsRevoked(blob.Id);

    private bool IsOfBefore(FrameHeader header) => header.IsTransient && state.Gate.Ring.Active is { } active && header.Generation != active.Id.Tag;

    // Not with the keys of before, which may have been replaced to leave it out; nor with the flock file alone, where that does not suffice to be let in.
    private bool ShowsMembership(FrameHeader header) => header.IsTransient ? !IsOfBefore(header) : keys.FlockFileWillDo;

    // With keys of the flock that this one is sealed as: companions from before that know no more of it than this node does.
    private bool SpeaksAsOurs(FrameHeader header) => header.IsTransient && state.Gate.Ring.Find(header.Generation) is { } spoken && state.MayFollow(spoken.Id.Lineage);

    // What members send each other while the flock forms, any to any: nothing is kept of who sent it. Null where it is something else.
    private bool? TryTakeView(MemberRecord sender, MessageKind kind, ref WireReader reader)
    {
        switch (kind)
        {
            case MessageKind.Sync:
            case MessageKind.Maps:
                return TakeRequest(sender, kind, ref reader);
            case MessageKind.Agree:
                return TryCompare(sender, ref reader);
            case MessageKind.Blocks:
                return exchange.OnPrints(sender, ref reader);
            case MessageKind.Want:
                return exchange.OnWant(sender, ref reader);
            case MessageKind.Gossip:
                return TakeGossip(sender, ref reader);
            case MessageKind.WantBlobs:
                return blobAnswers.OnWant(sender, ref reader);
            case MessageKind.WantManyBlobs:
                return blobAnswers.OnWantMany(sender, ref reader);
            case MessageKind.Blobs:
                return blobs.OnBlobs(ref reader);
            case MessageKind.Arrival:
                return herald.OnArrival(sender, ref reader);
            case MessageKind.ArrivalHeard:
                return herald.OnHeard(sender, ref reader);
            default:
                return null;
        }
    }

    private bool TakeFromAcquaintance(Slot sender, FrameHeader header, MessageKind kind, ref WireReader reader)
    {
        switch (kind)
        {
            case MessageKind.Beat:
                return detection.OnBeat(sender, ref reader) && TryCompare(sender.Record, ref reader);
            case MessageKind.Ack:
                return detection.OnAck(sender, ref reader);
            case MessageKind.Probe or MessageKind.Doubt or MessageKind.Alarm or MessageKind.Verdicts:
                return detection.TryTake(sender, kind, ref reader);
            case MessageKind.Goodbye:
                if (!goodbye.OnGoodbye(sender, ref reader))
                    return false;
                if (!state.View.IsLive(sender.Address))
                    election.OnLeft(sender);
                return true;
            case >= MessageKind.Lease and <= MessageKind.Vote:
                return election.OnMessage(sender, kind, ref reader);
            case MessageKind.Orders:
                return orders.OnOrders(sender, SpeaksAsOurs(header), ref reader);
            case MessageKind.Order:
                return orders.OnOrder(ref reader);
            case MessageKind.Birth:
                return births.OnMember(sender, ref reader);
            case MessageKind.WantAttributes:
                return attributes.OnWant(sender);
            case MessageKind.Attributes:
                return attributes.OnAttributes(sender, ref reader);
            case MessageKind.Foreign:
                return foreigners.OnForeign(ref reader);
            default:
                return false;
        }
    }

    private bool Heard(NetAddress from, ulong salt)
    {
        if (state.View.FindMet(from) is { } slot && slot.Record.Salt == salt)
            slot.HeardAt = state.HeardAt = state.Now;
        return true;
    }

    private bool TryCompare(MemberRecord sender, ref WireReader reader)
    {
        var theirs = ViewSummary.Read(ref reader);
        if (reader.Failed)
            return false;
        Compare(sender, theirs);
        return true;
    }

    private void Compare(MemberRecord sender, ViewSummary theirs)
    {
        var mine = state.Summarise();
        state.NoteSize(theirs);
        if (theirs.IsSettled)
            state.SettledMembers = Math.Max(state.SettledMembers, theirs.Count);
        if (theirs.Hash == mine.Hash)
            settlement.Agree(sender, theirs);
        clock.Note(theirs);
        ShowClaim(sender, theirs);
        if (theirs.Hash != mine.Hash || theirs.ClaimDigest != mine.ClaimDigest)
            clock.Ask(sender);
    }

    // Whoever asks may be new: it speaks with the flock's key, to this boot, and says which life of its slot it is in. That is
    // worth what any member's word is worth.
    private void TakeAsker(NetAddress from, FrameHeader header, WireReader reader)
    {
        if ((state.View.TryGet(from, out var held) && held.Salt == header.Salt) || !ShowsMembership(header))
            return;
        var (incarnation, status) = RecordCodec.ReadLife(ref reader);
        if (!reader.Failed && status == RecordStatus.Alive)
            census.Greet(new MemberRecord(from, incarnation, status, header.Salt));
    }

    // While a large flock forms, many who speak to this node are not in its view yet. Each has shown as much as one who asks, and every boot
    // begins with its first life. It is not passed on: others tell of it already.
    private void TakeFellow(NetAddress from, FrameHeader header)
    {
        if (!state.View.TryGet(from, out _) && ShowsMembership(header))
            census.Learn(new MemberRecord(from, MemberRecord.FirstLife, RecordStatus.Alive, header.Salt), from, hops: 0);
    }

    private bool TakeRequest(MemberRecord sender, MessageKind kind, ref WireReader reader)
    {
        RecordCodec.ReadLife(ref reader);
        var theirs = ViewSummary.Read(ref reader);
        if (reader.Failed)
            return false;
        state.NoteSize(theirs);
        clock.Note(theirs);
        ShowClaim(sender, theirs);
        if (theirs.Hash == state.View.Hash)
        {
            settlement.Agree(sender, theirs);
            exchange.Agree(sender);
            return true;
        }
        return kind == MessageKind.Sync ? exchange.OnHashes(sender, ref reader) : exchange.OnMaps(sender, ref reader);
    }

    // Whoever holds another claim, or none, is shown this node's; the better one of the two prevails.
    private void ShowClaim(MemberRecord sender, ViewSummary theirs)
    {
        if (state.Claim is { } claim && theirs.ClaimDigest != claim.Digest)
            exchange.Show(sender, claim);
    }

    private bool TakeGossip(MemberRecord sender, ref WireReader reader)
    {
        _claims.Clear();
        GossipCodec.ReadClaims(ref reader, _claims);
        if (!Sections.TryRead(reader, state.Outbox.Scratch.Sections, out var sections))
            return false;
        census.Learn(sections, sender.Address, isSpread: true);
        exchange.Correct(sender, census.Outdated);
        foreach (var claim in _claims)
            leadership.Learn(claim, sender.Address);
        IsPlain = _claims.Count == 0;
        return true;
    }
}
