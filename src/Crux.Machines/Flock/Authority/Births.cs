using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Durable;
using Crux.Machines.Flock.Election;
using Crux.Machines.Flock.Events;
using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Keys;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Authority;

/// <summary>
/// Seals the flock: on the operator's order its leader writes the birth record, every member puts it on disk, and from then on none of
/// them is ever of another flock. Only the operator's order to be absorbed takes a record away.
/// </summary>
internal sealed class Births
{
    /// <summary>Time between two rounds in which a new record is passed on, and rounds.</summary>
    public static readonly TimeSpan PushPeriod = TimeSpan.FromMilliseconds(100);

    /// <inheritdoc cref="PushPeriod"/>
    public const int Rounds = 4;

    /// <summary>Members told in one round.</summary>
    public const int Fanout = 4;

    /// <summary>Time between two words to the leader that this node has the record, until it has heard one; half of it at least, one and a half at most.</summary>
    public static readonly TimeSpan AcknowledgePeriod = TimeSpan.FromSeconds(2);

    /// <summary>Time between two comparisons with a random member: who was away learns of the record so.</summary>
    public static readonly TimeSpan ComparePeriod = TimeSpan.FromSeconds(30);

    /// <summary>Records sent to those who ask: at once, and a second.</summary>
    public const int AnswerBurst = 128;

    /// <inheritdoc cref="AnswerBurst"/>
    public const double AnswersPerSecond = 200;

    /// <summary>Records checked at once, and a second; each costs two signatures.</summary>
    public const int ChecksBurst = 8;

    /// <inheritdoc cref="ChecksBurst"/>
    public const double ChecksPerSecond = 4;

    private readonly FlockState _state;
    private readonly Mail _mail;
    private readonly OrderBook _orders;
    private readonly OrderExchange _exchange;
    private readonly Leadership _leadership;
    private readonly PendingSeal _pending;
    private readonly TokenBucket _answers = new(AnswerBurst, AnswersPerSecond);
    private readonly SortedSet<NetAddress> _holders = [];
    private readonly TokenBucket _checks = new(ChecksBurst, ChecksPerSecond);
    private BirthRecord? _record;
    private BirthNote? _writing;
    private OperatorOrder? _absorb;
    private OperatorOrder? _interrupted;
    private int _roundsLeft;
    private Instant _pushDue;
    private Instant _acknowledgeDue = Instant.Never;
    private Instant _compareDue;
    private bool _isHeard;

    public Births(FlockState state, Mail mail, OrderBook orders, OrderExchange exchange, Leadership leadership, PendingSeal pending)
    {
        (_state, _mail, _orders, _exchange, _leadership, _pending) = (state, mail, orders, exchange, leadership, pending);
        _compareDue = state.Now + state.Random.Next(ComparePeriod);
        if (state.Memory.Of(DurableKind.Birth) is { } kept)
        {
            if (!BirthNote.TryRead(kept.Span, out var note))
                throw new FlockMemoryException(DurableKind.Birth, "The birth record on disk is of another version of fulcrum. Start the version that wrote it.");
            (_record, _absorb, _isHeard) = (note.Record, note.Absorb, true);
            state.Uuid = _record?.Uuid ?? 0;
            if (_record is not null)
            {
                // The power may have gone after this record was on disk, and before the book was without what was for another flock.
                orders.Forget(_record);
                // Or after the order to be absorbed was, and before the record was given up for it. An order that is known is never done again.
                _interrupted = orders.Latest(OrderKind.Absorb);
            }
        }
        orders.Serve(OrderKind.Seal, new OrderDuty(FindProblemWithSealing, Await));
        orders.Serve(OrderKind.Absorb, new OrderDuty(FindProblemWithAbsorbing, Release));
    }

    public Instant Due
    {
        get
        {
            var due = Instant.Min(_acknowledgeDue, _record is null ? Instant.Never : _compareDue);
            due = Instant.Min(due, _roundsLeft == 0 ? Instant.Never : _pushDue);
            return Instant.Min(due, _pending.Due);
        }
    }

    public SealStatus Status => new(
        _state.Uuid,
        _record is null ? 0 : 1 + (_leadership.IsMine ? _holders.Count(_state.View.IsLive) : 0),
        _pending.Order is { } order && SealTerms.TryRead(order.Payload.Span, out var terms) ? terms.Missing(_state.View.ReachableCount, _state.IsSettled) ?? "the leader has not written the birth record yet" : "",
        _record is null && _absorb is not null ? TargetOf(_absorb) : 0);

    /// <summary>
    /// Two nodes join only where this is the same: the seal tag, or, between a release and the next record, the complement of the former one, which is nobody's seal tag.
    /// An unsealed newcomer could take none of the orders that hold here (ADR 0078).
    /// </summary>
    public ulong KinTag => _record is null && _absorb is not null ? ~FlockState.TagOf(_absorb.Lineage) : _state.SealTag;

    public void Tick()
    {
        if (_interrupted is { } absorb)
        {
            _interrupted = null;
            Release(absorb);
        }
        _pending.Tick();
        if (_pending.Order is { } order && _record is null && _writing is null && MayWrite
            && SealTerms.TryRead(order.Payload.Span, out var terms) && terms.Missing(_state.View.ReachableCount, _state.IsSettled) is null)
            Write(BirthRecord.Sign(_state.Fence!.Value.Lineage, order, _state.OperatorKey.Span, Keepers(), _state.Signer));
        if (_roundsLeft > 0 && _state.Now >= _pushDue)
            Push();
        if (_state.Now >= _acknowledgeDue)
            Acknowledge();
        if (_record is null || _state.Now < _compareDue)
            return;
        _compareDue = _state.Now + (ComparePeriod / 2) + _state.Random.Next(ComparePeriod);
        if (Anybody() is { } peer)
            SendTag(peer, BirthPart.Compare);
    }

    /// <summary>Asks a stranger that belongs to a sealed flock for its birth record; its cookie proves that this node is where it says.</summary>
    public void Ask(NetAddress stranger, ulong salt, ReadOnlySpan<byte> cookie)
    {
        var message = Begin(BirthPart.Ask);
        message.Bytes(cookie);
        _state.Gate.Cookies.Bake(_state.Now, CookiePurpose.Hello, stranger, 0, message.Next(CookieJar.CookieBytes));
        _mail.Send(stranger, salt, message);
    }

    /// <summary>Shows the birth record to a stranger that has none; its cookie proves that it asked.</summary>
    public void Answer(NetAddress stranger, ulong salt, ReadOnlySpan<byte> cookie)
    {
        if (_record is null || !_answers.TryTake(_state.Now))
            return;
        var message = Begin(BirthPart.Answer);
        message.Bytes(cookie);
        message.Bytes(_record.Raw);
        _mail.Send(stranger, salt, message);
    }

    /// <summary>
    /// Shows a stranger the order by which this node came from the stranger's flock into its own: it was off or cut off when that was given, and nobody else could tell it.
    /// Its cookie proves that it asked.
    /// </summary>
    public void TellLeftBehind(NetAddress stranger, ulong salt, ulong sealTag, ReadOnlySpan<byte> cookie)
    {
        if (_absorb is null || FlockState.TagOf(_absorb.Lineage) != sealTag || !_answers.TryTake(_state.Now))
            return;
        var message = Begin(BirthPart.LeftBehind);
        message.Bytes(cookie);
        message.Bytes(_absorb.Raw.Span);
        _mail.Send(stranger, salt, message);
    }

    /// <summary>Whether a message about births, by its first byte, is one between nodes that are not in each other's view.</summary>
    public static bool IsForStrangers(byte part) => (BirthPart)part is BirthPart.Ask or BirthPart.Answer or BirthPart.LeftBehind;

    /// <summary>What a node that is not in the view says of births, its address proved by a cookie.</summary>
    public bool OnStranger(NetAddress from, ulong salt, ref WireReader reader)
    {
        var part = (BirthPart)reader.Byte();
        var cookie = reader.Take(CookieJar.CookieBytes);
        if (reader.Failed)
            return false;
        if (part == BirthPart.Ask)
        {
            var echo = reader.Take(CookieJar.CookieBytes);
            if (reader.Failed || !_state.Gate.Cookies.Holds(_state.Now, CookiePurpose.Challenge, from, salt, cookie))
                return false;
            Answer(from, salt, echo);
            return true;
        }
        if (part == BirthPart.LeftBehind)
        {
            if (!_state.Gate.Cookies.Holds(_state.Now, CookiePurpose.Hello, from, 0, cookie) || !OperatorOrder.TryRead(reader.Take(reader.Left), out var order) || order.Kind != OrderKind.Absorb)
                return false;
            // Its companions were left behind as well. Once this node is in the other flock, its book has the order no more.
            if (_orders.Learn(order))
                _exchange.Tell(order);
            return true;
        }
        // Either this node said hello and asks, or it was said hello to and is told.
        if (part != BirthPart.Answer
            || (!_state.Gate.Cookies.Holds(_state.Now, CookiePurpose.Hello, from, 0, cookie) && !_state.Gate.Cookies.Holds(_state.Now, CookiePurpose.Challenge, from, salt, cookie)))
            return false;
        return Learn(reader.Take(reader.Left));
    }

    /// <summary>What a member says of births.</summary>
    public bool OnMember(Slot peer, ref WireReader reader)
    {
        var part = (BirthPart)reader.Byte();
        if (part == BirthPart.Told)
            return Learn(reader.Take(reader.Left));
        var tag = reader.UInt64();
        if (reader.Failed || !reader.AtEnd)
            return false;
        switch (part)
        {
            case BirthPart.Held:
                if (tag == _state.SealTag && _holders.Count < _state.Options.MaxMembers)
                    _holders.Add(peer.Address);
                SendTag(peer.Record, BirthPart.Heard);
                return true;
            case BirthPart.Heard:
                _isHeard |= tag == _state.SealTag;
                return true;
            case BirthPart.Compare:
                Compare(peer.Record, tag);
                return true;
            default:
                return false;
        }
    }

    private void Compare(MemberRecord peer, ulong tag)
    {
        if (_record is null)
        {
            if (tag != 0)
                SendTag(peer, BirthPart.Compare);
        }
        else if (tag == 0)
        {
            Tell(peer);
        }
        else if (_absorb is not null && FlockState.TagOf(_absorb.Lineage) == tag)
        {
            var message = _mail.Write(MessageKind.Order);
            message.UInt16((ushort)_absorb.Raw.Length);
            message.Bytes(_absorb.Raw.Span);
            _mail.Send(peer, message);
        }
    }

    private bool Learn(ReadOnlySpan<byte> raw)
    {
        // The latch: who has a record, or is writing one, looks at no other.
        if (_record is not null || _writing is not null || _state.OperatorKey.IsEmpty || !_checks.TryTake(_state.Now))
            return true;
        if (!BirthRecord.TryRead(raw, out var record))
            return false;
        if (_absorb is not null && TargetOf(_absorb) != record.Uuid && !TakesBack(record, _absorb))
            return true;
        _state.Counters.Verifications += 2;
        if (!record.IsOf(_state.Bloc, _state.Flock, _state.OperatorKey.Span, _state.Signer))
            return false;
        Write(record);
        return true;
    }

    // Only now that the disk has it.
    private void Hold(BirthNote written)
    {
        _writing = null;
        (_record, _absorb) = (written.Record, written.Absorb);
        _state.SawSealing = _record is not null && _absorb is null && _pending.Order?.Digest == _record.Order.Digest;
        _pending.End();
        _state.Uuid = _record?.Uuid ?? 0;
        _holders.Clear();
        if (_record is null)
            return;
        _orders.Keep(_record, isOther: _absorb is not null);
        // What it knows of whom to trust was said to the flock that it came from.
        if (_absorb is not null)
            _state.Admission.Forget();
        else if (_state.Gate.Ring.Active is { } active && active.Id.Lineage != _record.Uuid)
            _state.Admission.Doubt(Instant.Never);
        // All that came from elsewhere wait to be told. To a flock that this node has just made nothing was said yet.
        if (_absorb is not null && TargetOf(_absorb) != _record.Uuid && _record.WriterKey.AsSpan().SequenceEqual(_state.Signer.PublicKey.Span))
            _state.Admission.Confirm();
        (_isHeard, _roundsLeft, _pushDue) = (_leadership.IsMine, Rounds, _state.Now);
        _acknowledgeDue = _isHeard ? Instant.Never : _state.Now + _state.Random.Next(AcknowledgePeriod);
        _state.Raise(new FlockSealed(_record.Uuid, _state.Bloc, _state.Flock));
    }

    // Who is released to go into another flock is not sealed by the order that had sealed it, which a member may tell again. Nor does an older one, lapsed perhaps, take
    // the place of the last.
    private void Await(OperatorOrder order)
    {
        if (IsNewerThanAbsorb(order) && !(_pending.Order?.Sequence > order.Sequence))
            _pending.Begin(order);
    }

    // The operator's last word counts: where the flock that it was to go into is never met, sealing it anew is the way back.
    private bool IsNewerThanAbsorb(OperatorOrder seal) => _absorb is null || seal.Sequence > _absorb.Sequence;

    // Not any newer record: the operator may have sealed a third flock of this name since.
    private bool TakesBack(BirthRecord record, OperatorOrder absorb) =>
        IsNewerThanAbsorb(record.Order) && (record.Uuid == absorb.Lineage || _orders.Holds(record.Order));

    private string? FindProblemWithSealing(OperatorOrder order)
    {
        if (_state.Uuid != 0)
            return $"The flock is sealed already, as {_state.Uuid}.";
        return SealTerms.TryRead(order.Payload.Span, out _) ? null : "The order to seal makes no sense: it was made by another version of crux. Compare 'crux --version' with 'fulcrum --version'.";
    }

    private string? FindProblemWithAbsorbing(OperatorOrder order)
    {
        if (_state.Uuid == 0 && _absorb is not null)
            return $"This flock is to go into {TargetOf(_absorb)} already. To name another, seal it again first: 'crux flock seal --expect N'.";
        if (_state.Uuid == 0)
            return "This flock is not sealed: it joins any flock of the same bloc and name as soon as they meet, without an order.";
        if (order.Payload.Length != 16 || TargetOf(order) == 0)
            return "The order to be absorbed makes no sense: it was made by another version of crux. Compare 'crux --version' with 'fulcrum --version'.";
        return TargetOf(order) == _state.Uuid ? "A flock can't be absorbed into itself: name the uuid of the one that survives, as its 'crux status' shows it." : null;
    }

    private static Id128 TargetOf(OperatorOrder order) => new WireReader(order.Payload.Span).Id128();

    // Unsealed again, but for one flock only: the one that the operator named.
    private void Release(OperatorOrder order)
    {
        // A flock that was sealed anew since still has the order in its books, and tells newcomers of it.
        if (_record is null || order.Sequence > _record.Order.Sequence)
            Write(null, order);
    }

    // Sealed anew as the flock that it was, it came from no other.
    private void Write(BirthRecord record) => Write(record, _absorb?.Lineage == record.Uuid ? null : _absorb);

    private void Write(BirthRecord? record, OperatorOrder? absorb)
    {
        _writing = new BirthNote(record, absorb);
        var note = _writing;
        _state.Durable.Put(DurableKind.Birth, note.ToBytes(), () => Hold(note));
    }

    // Only a leader that was elected: two may lead provisionally, and each would write a record.
    private bool MayWrite => _state.Fence is { IsMine: true };

    private List<NodeId> Keepers() =>
        [.. _state.View.Reachable.OrderBy(record => record.Priority).Select(record => _state.View.BlobOf(record.Address)?.Id).OfType<NodeId>().Take(BirthRecord.MaxKeepers).Order()];

    private void Push()
    {
        (_pushDue, _roundsLeft) = (_state.Now + PushPeriod, _roundsLeft - 1);
        for (var told = 0; told < Fanout; told++)
        {
            if (Anybody() is { } peer)
                Tell(peer);
        }
    }

    private void Tell(MemberRecord peer)
    {
        if (_record is null || !_answers.TryTake(_state.Now))
            return;
        var message = Begin(BirthPart.Told);
        message.Bytes(_record.Raw);
        _mail.Send(peer, message);
    }

    // The leader counts who has it. Said until one has heard it: a later leader is not told again.
    private void Acknowledge()
    {
        _acknowledgeDue = _isHeard ? Instant.Never : _state.Now + (AcknowledgePeriod / 2) + _state.Random.Next(AcknowledgePeriod);
        if (!_isHeard && _state.Claim is { } claim && _state.View.TryGet(claim.Address, out var leader) && leader.IsLive && !_state.IsMe(leader))
            SendTag(leader, BirthPart.Held);
    }

    private void SendTag(MemberRecord peer, BirthPart part)
    {
        var message = Begin(part);
        message.UInt64(_state.SealTag);
        _mail.Send(peer, message);
    }

    private WireWriter Begin(BirthPart part)
    {
        var message = _mail.Write(MessageKind.Birth);
        message.Byte((byte)part);
        return message;
    }

    private MemberRecord? Anybody() =>
        _state.View.ReachableCount > 1 && _state.View.AnyReachable(_state.Random) is var chosen && !_state.IsMe(chosen) ? chosen : null;
}
