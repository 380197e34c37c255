using System.Collections.Immutable;

namespace Crux.Machines.Flock.Keys;

/// <summary>
/// What the fenced leader decides about the flock's keys. A new generation comes into use in two phases: first everybody fetches it,
/// and only when every live member holds it does anybody seal with it. Everything that has to outlive the leader stands in the
/// notices that all members hold, so the next leader goes on where this one ended.
/// </summary>
internal sealed class Rotation(Func<uint, Generation> mint, Func<ulong, bool> orderStands)
{
    /// <summary>How long a new leader asks what members hold before it speaks.</summary>
    public static readonly TimeSpan InquiryTime = TimeSpan.FromSeconds(2);

    /// <summary>How long it tries to get a key that a notice names; then nobody alive has it, and another is minted.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(8);

    /// <summary>How long the first generation waits for the view to settle: every node that joins meanwhile is counted, not admitted again.</summary>
    public static readonly TimeSpan SettlePatience = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a member is waited for whose blob the leader can't get. One that was made up never proves anything, and no order can exclude it. One that is well
    /// has mostly proved that it holds the key by then, blob or not; else it asks for it afterwards, as who was out of reach does.
    /// </summary>
    public static readonly TimeSpan NamelessPatience = TimeSpan.FromSeconds(20);

    /// <summary>And so much longer for each member: a leader that has just come gets ten thousand blobs in some three minutes.</summary>
    public static readonly TimeSpan NamelessPatiencePerMember = TimeSpan.FromMilliseconds(20);

    /// <summary>Time between two counts of who holds the next generation.</summary>
    public static readonly TimeSpan CountPeriod = TimeSpan.FromMilliseconds(250);

    /// <summary>Time between two looks for orders while nothing is under way.</summary>
    public static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(1);

    private readonly HashSet<ulong> _holders = [];
    private (Id128 Lineage, ulong Term) _lead;
    private Instant _since = Instant.Never;
    private Instant _countDue;
    private Id128 _counted;
    private Instant _countedSince = Instant.Never;

    /// <summary>Whether it still asks what members hold.</summary>
    public bool Asks(Instant now) => now - _since < InquiryTime;

    /// <summary>How far the last count came.</summary>
    public RotationProgress Progress { get; private set; } = RotationProgress.None;

    /// <summary>When a node that leads has to ask again; at once where it just began to.</summary>
    public Instant Due => _since == Instant.Never ? Instant.Zero : _countDue;

    /// <summary>This node doesn't lead.</summary>
    public void Rest()
    {
        (_since, _lead, _counted, _countedSince) = (Instant.Never, default, 0, Instant.Never);
        _holders.Clear();
        Progress = RotationProgress.None;
    }

    /// <summary>A boot has proved that it holds the next generation.</summary>
    public void NoteHolder(GenerationId next, ulong salt, int maxMembers)
    {
        Count(next);
        if (_holders.Count < 2 * maxMembers)
            _holders.Add(salt);
    }

    /// <summary>The leader's next word, to be signed; null where the last one stands.</summary>
    /// <param name="now">The time.</param>
    /// <param name="fence">This node's leadership.</param>
    /// <param name="known">The notice by which this node goes.</param>
    /// <param name="ring">The generations that it holds.</param>
    /// <param name="ordered">The sequence of the operator's last order that asks for a new generation; 0 for none.</param>
    /// <param name="outdating">The orders known here that shut somebody out or replace the secret: only a generation will do that heeds them all.</param>
    /// <param name="isSettled">Whether the view has settled.</param>
    /// <param name="members">All live members that are not left out, whether or not they are waited for.</param>
    public KeyNotice? Decide(
        Instant now, Fence fence, KeyNotice? known, Keyring ring, ulong ordered, ImmutableArray<ulong> outdating, bool isSettled, Func<IReadOnlyList<KeyMember>> members)
    {
        if (_lead != (fence.Lineage, fence.Term))
        {
            Rest();
            (_lead, _since) = ((fence.Lineage, fence.Term), now);
        }
        _countDue = now + (known is { Next.IsNone: true } && !Asks(now) ? LookPeriod : CountPeriod);
        if (Asks(now))
            return null;
        if (known is null || (known.Lineage, known.Term) != _lead || known.Leader != fence.Leader)
            return Resume(now, known, ring, ordered, outdating);
        var isOutdated = !known.Heeds(outdating);
        if (ordered > known.Order || isOutdated)
        {
            var next = known.Next.IsNone || isOutdated ? mint(GenerationId.After(known.Newest)).Id : known.Next;
            Count(next);
            return known with { Revision = known.Revision + 1, Order = Math.Max(ordered, known.Order), Next = next, Heeded = outdating };
        }
        // Whoever waits for an order grants nothing, and this one is forgotten. Should it come again, it outdates these keys.
        if (outdating.Length < known.Heeded.Length)
            return known with { Revision = known.Revision + 1, Heeded = outdating };
        // Or it is a former operator's, whose number may have hidden later orders: none counts as answered.
        if (!orderStands(known.Order))
            return known with { Revision = known.Revision + 1, Order = 0 };
        if (known.Next.IsNone || (known.Active.IsNone && !isSettled && now - _since < SettlePatience))
            return null;
        return AllHold(now, known.Next, members())
            ? known with { Revision = known.Revision + 1, Active = known.Next, Next = default }
            : null;
    }

    private KeyNotice? Resume(Instant now, KeyNotice? known, Keyring ring, ulong ordered, ImmutableArray<ulong> outdating)
    {
        var (active, next) = (known?.Active ?? default, known?.Next ?? default);
        var lacks = (!active.IsNone && !Holds(ring, active)) || (!next.IsNone && !Holds(ring, next));
        if (lacks && now - _since < Patience)
            return null;
        active = Holds(ring, active) ? active : default;
        next = Holds(ring, next) ? next : default;
        // A generation that was under way and that nobody alive has is minted anew: it was asked for.
        var heeded = outdating;
        if (next.IsNone && (active.IsNone || known is { Next.IsNone: false }))
            next = mint(GenerationId.After(known?.Newest ?? 0)).Id;
        else
            heeded = [.. outdating.Intersect(known!.Heeded)];
        // What a notice of another flock answered is in no book here, nor an order whose operator was removed before this node heard of it; and whoever waits for an order grants nothing.
        var answered = known is null ? ordered : known.Lineage != _lead.Lineage ? 0 : orderStands(known.Order) ? known.Order : Math.Min(ordered, known.Order);
        return new KeyNotice(_lead.Lineage, _lead.Term, 1, answered, active, next) { Heeded = heeded };
    }

    private bool AllHold(Instant now, GenerationId next, IReadOnlyList<KeyMember> members)
    {
        Count(next);
        // From the first count on, and not from when a member came: whoever makes up members can make up another one at any time.
        _countedSince = Instant.Min(_countedSince, now);
        var waitsForNameless = now - _countedSince < NamelessPatience + (members.Count * NamelessPatiencePerMember);
        var missing = new List<NetAddress>();
        var (holding, needed) = (0, 0);
        foreach (var member in members)
        {
            var isHolding = _holders.Contains(member.Salt);
            if (!isHolding && !member.IsKnown && !waitsForNameless)
                continue;
            needed++;
            if (isHolding)
                holding++;
            else if (missing.Count < RotationProgress.MaxNamed)
                missing.Add(member.Address);
        }
        Progress = new RotationProgress(holding, needed, missing);
        return holding == needed;
    }

    // Who held the last generation does not yet hold this one.
    private void Count(GenerationId next)
    {
        if (_counted == next.Check)
            return;
        // Whoever looks before the first count must not be told how far the generation before came.
        _holders.Clear();
        Progress = RotationProgress.None;
        (_counted, _countedSince) = (next.Check, Instant.Never);
    }

    private static bool Holds(Keyring ring, GenerationId id) => ring.Find(id) is { Time.IsKnown: true };
}
