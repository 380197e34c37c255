using System.Runtime.CompilerServices;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Flock.Membership;

/// <summary>
/// Takes in what others say of slots. Good news at once; bad news of a member that seems well waits until that member had time
/// to refute, because after a partition heals both sides hold such news of everybody.
/// </summary>
internal sealed class Census(FlockState state, Mail mail, Rumors rumors, AlarmBook alarms)
{
    /// <summary>How long a member has to refute what others say of it.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The same for an eviction where all watch all. There one or two are a large part of those whom the member asks first, which then takes up to
    /// <see cref="Scan.Probation.AskingTime"/>; and of a true end each finds out for itself.
    /// </summary>
    public static readonly TimeSpan GraceAmongFew = TimeSpan.FromSeconds(2.5);

    public const int MaxHearsay = 1_024;

    /// <summary>Least time between two messages that tell a member what is said of it.</summary>
    public static readonly TimeSpan TellPeriod = TimeSpan.FromMilliseconds(200);

    /// <summary>What others say may raise a slot's incarnation by this over what was seen first, and by <see cref="IncarnationsPerSecond"/>.</summary>
    public const uint MaxLeap = 1 << 20;

    /// <inheritdoc cref="MaxLeap"/>
    public const uint IncarnationsPerSecond = 16;

    /// <summary>The highest incarnation believed of a slot of which nothing is known, and of this node's own.</summary>
    public const uint MaxUnknown = 1 << 24;

    /// <summary>Beyond this nobody's word counts, not even a node's own: there is always room above.</summary>
    public const uint MaxIncarnation = int.MaxValue;

    /// <summary>
    /// Strangers, who need no more than the flock file, may raise this node's incarnation by so much at once, and by <see cref="IncarnationsPerSecond"/>: never
    /// to where the other members don't follow. Each time costs <see cref="LeastStep"/> of it, for all members hear of it.
    /// </summary>
    public const int StrangersLeap = 4_096;

    /// <inheritdoc cref="StrangersLeap"/>
    public const uint LeastStep = 256;

    /// <summary>A refutation goes above what it refutes: it must not be refused where that was believed.</summary>
    public const uint RoomToRefute = 1_024;

    private readonly TokenBucket _strangersLeap = new(StrangersLeap, IncarnationsPerSecond);

    private readonly List<Slot> _hearsay = [];
    private readonly SpotChecks _spotChecks = new(state);

    /// <summary>Slots of which the last informant told less than is known here: whoever lived there has ended, or lives again.</summary>
    public List<(BlockId Block, SlotSet Slots)> Outdated { get; } = [];

    /// <summary>Who was evicted of late.</summary>
    public Relapses Relapses { get; } = new(state);

    /// <summary>This node was evicted, or finds out whether: it takes no new life to answer what is said.</summary>
    public Func<bool>? IsOnProbation { get; set; }

    /// <summary>What is said of this node, and who brought it: true where it is found out first whether it was evicted.</summary>
    public Func<MemberRecord, NetAddress, bool>? AsksFirst { get; set; }

    /// <summary>Told of an acquaintance that has answered bad news with a new life.</summary>
    public Action<Slot>? Refuted { get; set; }

    /// <summary>When the view last changed.</summary>
    public Instant ChangedAt { get; private set; } = state.Now;

    /// <summary>The same, but for newcomers that were announced: others' views may differ from then on.</summary>
    public Instant StirredAt { get; private set; } = state.Now;

    /// <summary>When a node that was not in the view last came in, other than by an announcement.</summary>
    public Instant FoundAt { get; private set; } = state.Now;

    /// <summary>When one last came in by an announcement.</summary>
    public Instant AnnouncedAt { get; private set; } = state.Now;

    public Instant Due
    {
        get
        {
            var due = Instant.Never;
            foreach (var slot in _hearsay)
                due = Instant.Min(due, slot.HearsayDue);
            return due;
        }
    }

    /// <summary>Takes records from <paramref name="informant"/>.</summary>
    /// <remarks>Compiled by itself: inside its callers the compiler has no budget left to inline what the loop calls.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Learn(in Sections sections, NetAddress informant, bool isSpread)
    {
        Outdated.Clear();
        var arrivals = state.Outbox.Scratch.Arrivals;
        arrivals.Clear();
        var blocks = state.View.Blocks;
        foreach (ref readonly var section in sections.All)
        {
            // While a flock forms, hundreds of thousands of records come to each node, and nearly all are held already, or new and well.
            var hops = isSpread ? section.Hops : 0;
            var isTaken = TryEnter(section, sections.Bytes, arrivals, hops);
            if (!isTaken || arrivals.IsFull)
                Announce(arrivals);
            if (!isTaken)
                Learn(section, sections.Bytes, informant, hops);
        }
        Announce(arrivals);
    }

    private bool TryEnter(in RecordSection section, ReadOnlySpan<byte> message, ArrivalList arrivals, int hops)
    {
        var view = state.View;
        var block = view.FindBlock(section.Block);
        var room = arrivals.Room;
        var count = section.Sift(message, block, room);
        if (count <= 0)
            return count == 0;
        var salts = room[..count];
        var slots = block is null ? section.Slots : section.Slots.Without(block.Held);
        if (count > view.Room || view.HasEpitaphOfAny(section.Block, slots, salts))
            return false;
        // Up to a size news is told more often, and the first of them may come before it is reached.
        var early = Math.Clamp(Rumors.MediumFlock - view.LiveCount, 0, count);
        block ??= view.BlockFor(section.Block);
        view.Enter(block, slots, salts);
        arrivals.Add(section.Block, slots);
        if (hops > 0)
            rumors.TellArrivals(block, slots, hops, early);
        return true;
    }

    private void Announce(ArrivalList arrivals)
    {
        if (arrivals.IsEmpty)
            return;
        state.View.Announce(arrivals.All);
        arrivals.Clear();
        (ChangedAt, StirredAt, FoundAt) = (state.Now, state.Now, state.Now);
    }

    // The long way, kept out of that loop.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Learn(in RecordSection section, ReadOnlySpan<byte> message, NetAddress informant, int hops)
    {
        var block = state.View.FindBlock(section.Block);
        var records = section.RecordsIn(message);
        var ended = default(SlotSet);
        while (records.Next(out var slot, out var life))
        {
            var isHeld = block?.Held.Has(slot) == true;
            if (isHeld && life.CompareTo(block!.LifeAt(slot)) <= 0 && !IsMine(section.Block, slot))
            {
                if (block.Live.Has(slot) != life.IsLive)
                    ended.Add(slot);
                continue;
            }
            var record = new MemberRecord(section.Block.Slot((byte)slot), life.Incarnation, life.Status, life.Salt);
            if (state.View.TryRebury(record))
                ended.Add(slot);
            else
                Learn(record, informant, hops);
            // A tombstone may have made room for another, and its block with it.
            block = state.View.FindBlock(section.Block);
            // Whoever tells this node what is said of it waits for the answer, and soon believes what was said.
            if (life.Status != RecordStatus.Alive && IsMine(section.Block, slot) && block?.LifeAt(slot).CompareTo(life) > 0)
                ended.Add(slot);
        }
        if (!ended.IsEmpty)
            Outdated.Add((section.Block, ended));
    }

    private bool IsMine(BlockId block, int slot) => slot == BlockId.SlotOf(state.Self.Address) && block == BlockId.Of(state.Self.Address);

    /// <summary>Takes one record from <paramref name="informant"/>, and passes it on as often as <paramref name="hops"/> says.</summary>
    public void Learn(MemberRecord record, NetAddress informant, int hops)
    {
        if (record.Address == state.Self.Address)
        {
            if (AsksFirst?.Invoke(record, informant) != true)
                Refute(record);
            return;
        }
        if (!state.View.TryGet(record.Address, out var held))
        {
            if (record.Incarnation <= MaxUnknown)
                Apply(record, informant, hops);
            return;
        }
        // The greater part of what gossip brings is known.
        if (record.CompareTo(held) <= 0)
            return;
        // It goes with the next cut, together with others: not before because somebody cut a moment earlier.
        if (record.Status == RecordStatus.Evicted && record.Incarnation == held.Incarnation && alarms.Condemned.Contains(record.Address))
            return;
        if (Relapses.Bars(held, record))
            return;
        if (!IsRefutation(held, record))
        {
            if (record.Status != RecordStatus.Alive && _hearsay.Count == MaxHearsay)
                return;
            // Of the thousands beyond a split no more is kept than their records; but where one leaps, from where it did; and small steps must not lead anywhere.
            var met = record.Incarnation <= Math.Min(MaxLeap, held.Incarnation + RoomToRefute) ? state.View.FindMet(record.Address) : state.View.Find(record.Address);
            if (!IsCredible(held, met, record))
                return;
            if (IsWorse(held, met, record) && NeedsGrace(held, met, record))
            {
                if (met?.Hearsay is not null || _spotChecks.Picks(record))
                    Await(state.View.Find(record.Address)!, record);
                return;
            }
        }
        Apply(record, informant, hops);
    }

    /// <summary>Takes the record of a newcomer of whom a <see cref="Herald"/> tells every member: there is nothing to pass on, or to compare.</summary>
    public void LearnAnnounced(MemberRecord record, NetAddress herald)
    {
        var before = (StirredAt, FoundAt);
        Learn(record, herald, hops: 0);
        if (FoundAt != before.FoundAt)
            (StirredAt, FoundAt, AnnouncedAt) = (before.StirredAt, before.FoundAt, state.Now);
    }

    /// <summary>Takes the record that a stranger with the flock's key says of itself: as good as any member's word.</summary>
    public void Greet(MemberRecord record) => Learn(record, record.Address, rumors.HopsFromHere);

    /// <summary>Takes a record without asking anybody: this node's own judgement, or the subject's own word.</summary>
    public bool Apply(MemberRecord record, NetAddress informant, bool spread) => Apply(record, informant, spread ? rumors.HopsFromHere : 0);

    private bool Apply(MemberRecord record, NetAddress informant, int hops)
    {
        var wasLive = state.View.TryGet(record.Address, out var before) && before.IsLive && before.IsSameBoot(record);
        if (!state.View.Put(record, state.Now))
            return false;
        if ((IsUnderAnothersName(record) ? state.View.Find(record.Address) : state.View.FindMet(record.Address)) is { } met)
        {
            met.Informant = informant;
            // Shown under its last boot's name until this one's blob has come.
            if (!before.IsSameBoot(record) && record.IsLive)
                state.WantBlob(met);
            else if (record.Status == RecordStatus.Alive && !state.IsMe(record))
                Refuted?.Invoke(met);
        }
        if (before.Status == RecordStatus.Alive && wasLive && record.Status == RecordStatus.Evicted)
            Relapses.Note(record);
        if (before.Status == RecordStatus.Evicted && record.IsLive)
            Relapses.NoteReturn(record.Address);
        if (wasLive)
            _spotChecks.Note(before.Status, record.Status);
        if (wasLive || record.IsLive)
            ChangedAt = StirredAt = state.Now;
        if (!wasLive && record.IsLive)
            FoundAt = state.Now;
        rumors.Tell(record.Address, hops);
        return true;
    }

    // Whoever took a departed member's address: in a large flock nobody fetches its blob by itself, and it would be shown as that one for good.
    private bool IsUnderAnothersName(in MemberRecord record) =>
        record.IsLive && state.View.LiveCount > state.Options.AcquaintedMembers && state.View.LastBlobOf(record.Address) is { } blob && blob.Salt != record.Salt;

    /// <summary>The same where a node says so that is no member, or was none a moment ago.</summary>
    public void RefuteStranger(MemberRecord record)
    {
        var mine = state.Me.Record;
        if (record.IsSameBoot(mine) && record.CompareTo(mine) <= 0)
            return;
        if (state.View.LiveCount > 1 && record.Incarnation >= mine.Incarnation && !_strangersLeap.TryTake(state.Now, Math.Max(LeastStep, record.Incarnation - mine.Incarnation + 1)))
            return;
        Refute(record);
    }

    /// <summary>Another says of this node's slot what this node did not say: a higher incarnation answers.</summary>
    public void Refute(MemberRecord record)
    {
        var mine = state.Me.Record;
        if (record.Incarnation < mine.Incarnation || record.Incarnation > Ceiling(MaxUnknown, state.Me)
            || (record.IsSameBoot(mine) && record.CompareTo(mine) <= 0) || IsOnProbation?.Invoke() == true)
            return;
        if (record.IsSameBoot(mine))
            state.Counters.Refutations++;
        Apply(mine with { Incarnation = record.Incarnation + 1 }, state.Self.Address, spread: true);
    }

    public void Tick()
    {
        for (var i = _hearsay.Count - 1; i >= 0; i--)
        {
            var slot = _hearsay[i];
            if (slot.Hearsay is { } said && state.Now < slot.HearsayDue)
            {
                // Perhaps nobody else has heard it, and a datagram may be lost.
                if (IsEvictionAmongFew(said))
                    Tell(slot, said);
                continue;
            }
            _hearsay.RemoveAt(i);
            if (slot.Hearsay is { } verdict)
                Apply(verdict, slot.Informant, spread: true);
        }
        state.View.Expire(state.Now, state.Options.TombstoneLife);
    }

    /// <summary>A node introduced itself, and proved its key and its address: from what it says of its own slot others may count on.</summary>
    public void Introduce(MemberRecord record, NetAddress from)
    {
        if (record.Incarnation > MaxIncarnation || (state.View.TryGet(from, out var held) && Relapses.Bars(held, record)))
            return;
        Apply(record, from, spread: true);
        if (state.View.FindLive(from) is { } slot && slot.Record.IsSameBoot(record) && slot.Base.Incarnation < record.Incarnation)
            slot.Base = (record.Incarnation, state.Now);
    }

    // Whoever could raise an incarnation to the last number would ban a slot for good: nobody could say anything above it.
    private bool IsCredible(MemberRecord held, Slot? met, MemberRecord record)
    {
        var room = record.IsLive && record.IsSameBoot(held) ? RoomToRefute : 0;
        return record.Incarnation <= (met is null ? held.Incarnation + (long)MaxLeap : Ceiling(MaxLeap, met)) + room;
    }

    // Good news of a known boot in small steps, up to where one has to know more of it: after a partition everybody has some.
    private bool IsRefutation(MemberRecord held, MemberRecord record) =>
        held.IsLive && record.Status == RecordStatus.Alive && record.IsSameBoot(held)
        && record.Incarnation <= MaxLeap && record.Incarnation <= held.Incarnation + RoomToRefute
        && state.View.FindMet(record.Address) is null;

    private long Ceiling(uint leap, Slot slot) =>
        slot.Base.Incarnation + leap + ((long)(state.Now - slot.Base.At).TotalSeconds * IncarnationsPerSecond);

    // Gone, also by another boot's tombstone; or another in its place, by the word of a third while this one speaks.
    private bool IsWorse(MemberRecord held, Slot? met, MemberRecord record) =>
        held.Status == RecordStatus.Alive && (record.IsSameBoot(held) ? record.Status != RecordStatus.Alive : !record.IsLive || IsFresh(held, met));

    // One that watches it, or this node itself, found it silent too, or the network is split and it is one of many; but not in the
    // window after it refuted.
    private bool NeedsGrace(MemberRecord held, Slot? met, MemberRecord record) => met?.HasJustRefuted(state) == true
        || (!alarms.IsDoubted(held) && !(record.Status == RecordStatus.Unreachable && state.Now < state.PartedUntil && !IsFresh(held, met)));

    private bool IsFresh(MemberRecord held, Slot? met) =>
        (met is null ? state.Gate.HeardAt(held.Salt) : met.HeardAt) is { } heard && state.Now - heard < state.Options.SilenceWindow;

    private void Await(Slot slot, MemberRecord record)
    {
        if (slot.Hearsay is null)
        {
            if (_hearsay.Count == MaxHearsay)
                return;
            _hearsay.Add(slot);
            slot.HearsayDue = state.Now + (IsEvictionAmongFew(record) ? GraceAmongFew : Grace);
        }
        if (slot.Hearsay is not { } held || record.CompareTo(held) > 0)
            slot.Hearsay = record;
        Tell(slot, record);
    }

    private bool IsEvictionAmongFew(MemberRecord record) => record.Status == RecordStatus.Evicted && state.View.ReachableCount <= Observers.SmallFlock;

    private void Tell(Slot slot, MemberRecord record)
    {
        if (state.Now < slot.ApproachDue)
            return;
        slot.ApproachDue = state.Now + TellPeriod;
        var message = mail.Write(MessageKind.Gossip);
        GossipCodec.WriteAlone(ref message, record);
        mail.Send(slot, message);
    }
}
