using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Durable;
using Crux.Machines.Flock.Events;
using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Scan;

namespace Crux.Machines.Flock.Keys;

/// <summary>
/// This node's part in the flock's keys: it follows the fenced leader's notices, gets what they name, proves that it has it, and, where
/// it leads itself, says what comes next. Until there is a fenced leader it does nothing.
/// </summary>
internal sealed class KeyDesk
{
    /// <summary>Questions because of frames that this node could not read: at once, and a second.</summary>
    public const int UnreadableBurst = 2;

    /// <inheritdoc cref="UnreadableBurst"/>
    public const double UnreadablePerSecond = 2;

    /// <summary>Reminders that there are keys to those who speak in the join tier: at once, and a second.</summary>
    public const int ReminderBurst = 16;

    /// <inheritdoc cref="ReminderBurst"/>
    public const double RemindersPerSecond = 16;

    /// <summary>How long a generation counts as just made.</summary>
    public static readonly TimeSpan FreshFor = TimeSpan.FromSeconds(20);

    /// <summary>How long a node that has just got its first keys leaves it to others who comes into its view.</summary>
    public static readonly TimeSpan TimeToLearn = TimeSpan.FromSeconds(10);

    private readonly FlockState _state;
    private readonly KeyProofs _proofs;
    private readonly KeyOrders _orders;
    private readonly KeyCourier _courier;
    private readonly KeyNews _news;
    private readonly Rotation _rotation;
    private readonly Foundry _foundry;
    private readonly NoticeChoice _choice;
    private readonly Doorway _doorway;
    private readonly TokenBucket _reminders = new(ReminderBurst, RemindersPerSecond);
    private readonly TokenBucket _unreadable = new(UnreadableBurst, UnreadablePerSecond);
    private DeadEnd _deadEnd;
    private JoinKeyChoice _joinKey;
    private (Id128 Active, Id128 Next) _onDisk;
    private ulong _bookOnDisk;
    private readonly uint _keptNumber;
    private ulong _ordersSeen;
    private (NetAddress Address, ulong Salt)? _speaker;
    private Instant _unreadUntil;
    private Instant? _unledSince;
    private bool _isDenied;

    public KeyDesk(FlockState state, Mail mail, KeyOrders orders)
    {
        (_state, _orders, _foundry, _choice) = (state, orders, new Foundry(state, orders), new NoticeChoice(state));
        (_courier, _news, _rotation) = (new KeyCourier(state, mail, orders), new KeyNews(state, mail), new Rotation(number => _foundry.Make(number, Notice), orders.Stands));
        (_proofs, _deadEnd, _joinKey) = (new KeyProofs(state, mail, _rotation), new DeadEnd(state, orders, _courier), new JoinKeyChoice(state.Gate));
        orders.Answered = () => Notice?.Order ?? 0;
        var fileTag = default(ushort?);
        if (state.Memory.Of(DurableKind.Keys) is { } kept)
            Notice = KeyMemory.Read(state.Now, kept.Span, Ring, state.Admission, out fileTag);
        (Ring.Lineage, Ring.Next, _bookOnDisk) = (Notice?.Lineage ?? 0, Notice?.Next ?? default, state.Admission.Version);
        orders.Recall();
        _doorway = new Doorway(state, hadKeys: Notice is not null);
        _keptNumber = Notice?.Newest ?? 0;
        _joinKey.Recall(Notice, fileTag);
    }

    /// <summary>The notice by which this node goes.</summary>
    public KeyNotice? Notice { get; private set; }

    /// <summary>Why this node gets no keys; null where nobody refuses it.</summary>
    public string? Refused { get; private set; }

    /// <inheritdoc cref="Doorway.FlockFileWillDo"/>
    public bool FlockFileWillDo => _doorway.FlockFileWillDo;

    /// <summary>When something is due that no message brings about.</summary>
    public Instant Due
    {
        get
        {
            if (Notice is null && _state.Fence is null && !IsShutIn)
                return _bookOnDisk == _state.Admission.Version ? Instant.Never : _state.Now;
            var due = Notice is null ? Instant.Never : _news.Due;
            if (Lacks || IsShutIn)
                due = Instant.Min(due, _courier.AskDue);
            due = Instant.Min(Instant.Min(due, _choice.Due), _proofs.DueFor(Notice, _onDisk.Next));
            return MakesKeys ? Instant.Min(due, _rotation.Due) : due;
        }
    }

    /// <summary>What people are shown.</summary>
    public KeyReport Report => new()
    {
        Generation = Ring.Active?.Id.Number ?? 0,
        Epoch = Ring.Active?.Time.At(_state.Now) ?? 0,
        Age = Ring.Active?.Time.Elapsed(_state.Now) ?? TimeSpan.Zero,
        IsOutdated = Ring.Active is { } active && Believed is { } notice && (active.Id != notice.Active || !notice.Heeds(_orders.Outdating)),
        SecretTag = _state.Gate.Joining.FlockTag,
        Next = Notice?.Next.Number ?? 0,
        Holding = Counted.Holding,
        Needed = Counted.Needed,
        Missing = [.. Counted.Missing],
        Excluded = Notice is { Next.IsNone: false } ? [.. _orders.Excluded().Distinct()] : [],
        NeedsApproval = _state.Admission.NeedsApproval,
        KnowsMembers = _state.Admission.KnowsMembers,
        // Who came after approval began refuses old members that it does not know, and learns from others that they are members.
        Pending = [.. _state.Admission.Pending.Where(asker => !_state.View.IsLive(asker.Address) && !Absence.IsLong(_state, asker.AskedAt))],
        ShutOut = [.. _orders.Barred.Take(KeyReport.MaxShutOut)],
        Refused = Refused,
        IsDenied = _isDenied && Refused is not null,
    };

    // A leader that was revoked must not make the keys that are to leave it out.
    private bool MakesKeys => _state.Fence is { IsMine: true } && !_state.Admission.IsRevoked(_state.Id);

    // Nor is it believed that it has made them.
    private KeyNotice? Believed => Notice is { Heeded.IsEmpty: false } notice && _state.Admission.IsRevoked(notice.Leader) ? notice with { Heeded = [] } : Notice;

    private Keyring Ring => _state.Gate.Ring;

    // The leader's own count, or the one that it told of last.
    private RotationProgress Counted => Notice is not { Next.IsNone: false } ? RotationProgress.None : _state.Fence is { IsMine: true } ? _rotation.Progress : _proofs.Heard;

    // Has just come: it knows nothing of the flock's keys, but that others seal with one that it has not.
    private bool IsShutIn => Notice is null && _state.Fence is null && _state.Now < _unreadUntil;

    private bool IsLongUnled => _state.Now - _unledSince >= Rotation.Patience;

    private bool Lacks => Notice is { } notice && (LacksOne(notice.Active) || LacksOne(notice.Next));

    public void Tick()
    {
        _state.Admission.Tick(_state.Now);
        if (_bookOnDisk != _state.Admission.Version)
            Keep();
        if (_state.Fence is null && Notice is null && _state.Gate.Unreadable is null && !IsShutIn)
            return;
        if (_choice.Waiting is { } waiting)
            Follow(waiting);
        Lead();
        // Where nodes are approved, what is proven has to outlive this process: others show by it that they are members.
        if (Notice is { } notice && (Ring.Tick(_state.Now, notice.Active, notice.Next, _state.Gate.Joining.FlockTag) | (Ring.Prove(_state.Now) && _state.Admission.NeedsApproval)))
            Keep();
        _state.Gate.Retire(_state.Now);
        _deadEnd.Tick(Notice, isDeaf: _state.Now < _unreadUntil);
        _unledSince = _state.Fence is null ? _unledSince ?? _state.Now : null;
        if (IsLongUnled)
            _joinKey.FollowOthers(Notice);
        AskForWhatIsMissing();
        _proofs.Tick(Notice, _onDisk.Next);
        var seen = _orders.Version + (_state.Admission.IsCurrent ? 1UL : 0);
        if (Notice is not null && _ordersSeen != seen)
            _courier.ServeWaiting(Notice);
        _ordersSeen = seen;
        if (Notice is not null)
            _news.Tick(Notice, isBusy: !Notice.Next.IsNone || Lacks);
    }

    /// <summary>Shows a node that has just come which notice this one goes by.</summary>
    public void Greet(NetAddress address, ulong salt)
    {
        if (Notice is not null)
            _news.SendState(Notice, address, salt);
    }

    /// <inheritdoc cref="Foundry.Offer"/>
    public OfferedSecret? Offer(ReadOnlySpan<byte> secret) => _foundry.Offer(secret);

    /// <summary>Somebody wants to see how a rotation goes: the leader is asked, and its answer shows in the next report.</summary>
    public void AskProgress()
    {
        if (Notice is { Next.IsNone: false } notice && _state.Fence is { IsMine: false } && _onDisk.Next == notice.Next.Check)
            _proofs.Send(notice);
    }

    /// <inheritdoc cref="Doorway.Admits"/>
    public bool Admits(Membership.NodeBlob newcomer) => _doorway.Admits(newcomer, _courier);

    /// <summary>Somebody speaks in the join tier as if there were no keys: it is shown that there are.</summary>
    public void Remind(NetAddress address, ulong salt)
    {
        if (_reminders.TryTake(_state.Now))
            Greet(address, salt);
    }

    /// <summary>Takes a message about keys. Asking is for everybody who proves who it is, and so is being refused; the rest is for members.</summary>
    public bool Take(NetAddress from, FrameHeader header, MessageKind kind, ref WireReader reader)
    {
        // Answered alike: what this one says in the join tier may not get through either.
        if (header.IsTransient && KeyPolicy.IsOnTheWayToKeys(kind))
            _news.SpeakInPrivate();
        if (kind == MessageKind.KeyWant)
            return _courier.OnWant(from, header.Salt, ref reader, Notice);
        if (kind == MessageKind.KeyGrant && OnRefusal(ref reader))
        {
            // Whoever refuses it may have come later than it: a member shows its keys.
            if (Ring.Active is null && Ring.Count > 0 && _unreadable.TryTake(_state.Now))
                _courier.Ask(from, header.Salt, isPressing: true);
            return true;
        }
        // One that is not in the view yet says it again.
        if (!_state.View.TryGet(from, out var record) || !record.IsLive || record.Salt != header.Salt)
            return true;
        if (kind is MessageKind.KeyState or MessageKind.KeyNotice)
            _speaker = (from, header.Salt);
        if (kind == MessageKind.KeyState && Lacks)
            _courier.AskSoon();
        return kind switch
        {
            MessageKind.KeyState => _news.OnState(Notice, from, header.Salt, ref reader),
            MessageKind.KeyNotice => OnNotice(ref reader),
            MessageKind.KeyGrant => OnGrant(record, ref reader),
            MessageKind.KeyHolds => _proofs.OnHolds(Notice, from, header, ref reader),
            MessageKind.KeyHeard => _proofs.OnHeard(Notice, ref reader),
            _ => false,
        };
    }

    private bool LacksOne(GenerationId id) => !id.IsNone && Ring.Find(id) is not { Time.IsKnown: true };

    private void Lead()
    {
        if (_state.Fence is not { } fence || !MakesKeys)
        {
            _rotation.Rest();
            return;
        }
        if (_state.Now < _rotation.Due)
            return;
        if (_rotation.Decide(_state.Now, fence, Believed, Ring, _orders.LastAsking, _orders.Outdating, _state.IsSettled, _orders.CountedMembers) is { } word)
        {
            // It has asked around. Nobody can know better than who leads.
            _state.Admission.Confirm();
            Adopt(word.Signed(_state.Signer));
        }
        if (_rotation.Asks(_state.Now))
            _news.AskAround(Notice);
        if (Notice is { Next.IsNone: false } notice && _onDisk.Next == notice.Next.Check)
            _rotation.NoteHolder(notice.Next, _state.Gate.Salt, _state.Options.MaxMembers);
    }

    private bool OnNotice(ref WireReader reader)
    {
        var notice = KeyNotice.Read(ref reader);
        if (reader.Failed || !reader.AtEnd)
            return false;
        Learn(notice);
        return true;
    }

    private void Learn(KeyNotice notice)
    {
        if (Notice?.Digest != notice.Digest && _choice.IsNews(notice, Notice) && notice.IsSignedRight(_state.Now, _state.Checks) == true)
            Follow(notice);
    }

    private void Follow(KeyNotice notice)
    {
        if (!_choice.Takes(notice, Notice, _state.Now < _unreadUntil, out var givesUp))
            return;
        Adopt(notice);
        if (givesUp && LacksOne(notice.Active))
            Ring.Activate(_state.Now, null);
    }

    private void Adopt(KeyNotice notice)
    {
        (Notice, Ring.Lineage, Ring.Next) = (notice, notice.Lineage, notice.Next);
        _proofs.StartOver();
        _news.Push();
        if (Lacks)
            _courier.AskSoon();
        Settle();
    }

    // Seals with what the notice names, as soon as it is here.
    private void Settle()
    {
        var notice = Notice!;
        _courier.ServeWaiting(notice);
        var held = notice.Active.IsNone ? null : Ring.Find(notice.Active);
        if (held is { Time.IsKnown: true } && held != Ring.Active)
        {
            Ring.Activate(_state.Now, held);
            _joinKey.Take(held);
            Refused = null;
            _state.WantBlobsAnew();
            _state.Raise(new KeysInUse(held.Id.Number));
        }
        else if (notice.Active.IsNone && Ring.Active is { } old && old.Id.Lineage == notice.Lineage)
        {
            Ring.Activate(_state.Now, null);
        }
        Keep();
    }

    private void AskForWhatIsMissing()
    {
        var unreadable = _state.Gate.Unreadable;
        _state.Gate.Unreadable = null;
        if (unreadable is not null)
            _unreadUntil = _state.Now + _state.Options.SilenceWindow;
        // Who can read its leader has the right time, whatever another member sends.
        if (unreadable is { From: var from } && (_state.Fence?.Address == from || IsLongUnled))
            Ring.Active?.Time.DoubtIfOftenMissed(_state.Now);
        var isPressing = IsShutIn || (Notice is { } notice && LacksOne(notice.Active));
        if (unreadable is { } frame && _unreadable.TryTake(_state.Now))
            _courier.Ask(frame.From, frame.Salt, isPressing);
        if (!Lacks && !IsShutIn)
            return;
        // Who can't read the others hears nobody, and that says nothing of them.
        if (isPressing && Notice is not null && _state.Now < _unreadUntil)
            _state.AbstainsUntil = Instant.Max(_state.AbstainsUntil, _state.Now + _state.Options.SilenceWindow);
        if (_state.Now < _courier.AskDue)
            return;
        // First whoever spoke of keys: it is there, and has them.
        if (_speaker is { } speaker)
            _courier.Ask(speaker.Address, speaker.Salt, isPressing);
        else if (_news.Anybody() is { } member)
            _courier.Ask(member.Address, member.Salt, isPressing);
        else
            _courier.AskLater(isPressing);
        _speaker = null;
    }

    private bool OnRefusal(ref WireReader reader)
    {
        var why = (Admittance)reader.Byte();
        if (why is not (Admittance.Pending or Admittance.Revoked) || !reader.AtEnd)
            return false;
        // Keys that it made while it was alone, or had in another flock, make no member of it.
        if (Ring.Active is { } active && _state.MayFollow(active.Id.Lineage))
            return true;
        var was = Refused;
        _isDenied = why == Admittance.Revoked;
        Refused = why == Admittance.Pending
            ? $"The operator approves each node of this flock, and has not approved this one yet: run 'crux node approve {_state.Id}' on a member."
            : $"The operator has shut this node out. Run 'crux node approve {_state.Id}' on a member to let it in again.";
        if (was != Refused)
            _state.Raise(new NotAdmitted(Refused));
        return true;
    }

    private bool OnGrant(Membership.MemberRecord from, ref WireReader reader)
    {
        var isNext = reader.Byte() == 1;
        var notice = KeyNotice.Read(ref reader);
        if (reader.Failed || notice.IsSignedRight(_state.Now, _state.Checks) != true)
            return !reader.Failed;
        Learn(notice);
        var id = isNext ? notice.Next : notice.Active;
        // What a stranger names would let it speak to this node as members do. What this node goes by it needs, though its maker was revoked since.
        if (id != Notice?.Active && !_choice.MayHaveMade(notice, Notice))
            return true;
        var generation = _courier.Open(from.Salt, id, ref reader, out var isHonest);
        if (generation is null)
            return isHonest;
        var isNewcomer = Ring.Count == 0 && _keptNumber == 0 && generation.Id.Number > 1;
        generation.GrantedBy = from.Address;
        Ring.Add(_state.Now, generation);
        // Who had the one before, or none where there was none, and has this one as it is made, missed nothing. So a flock's first keys spread as a tree.
        // Where it is sealed already, the operator may have said meanwhile whom to trust.
        if (generation.Id.Number == GenerationId.After(_keptNumber) && generation.Time.Elapsed(_state.Now) < FreshFor && (_keptNumber > 0 || _state.Uuid == 0))
            _state.Admission.Confirm();
        else if (_state.Uuid != 0 && (isNewcomer || generation.Time.Elapsed(_state.Now) >= FreshFor))
            _state.Admission.Doubt(_state.Now + TimeToLearn);
        if (isNewcomer)
            _state.Admission.ForgetGuesses();
        if (Notice is not null)
            Settle();
        return true;
    }

    // On disk first, and only then does this node say that it holds it: it must not say so and then come back without.
    private void Keep()
    {
        var (active, next) = (Ring.Find(Notice?.Active ?? default)?.Id.Check ?? 0, Ring.Find(Notice?.Next ?? default)?.Id.Check ?? 0);
        _bookOnDisk = _state.Admission.Version;
        var content = KeyMemory.Write(Notice, Ring, _state.Admission, _joinKey.FileTag);
        _state.Durable.Put(DurableKind.Keys, content, () => _onDisk = (active, next));
    }
}
