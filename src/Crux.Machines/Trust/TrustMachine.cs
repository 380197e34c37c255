using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Trust;

/// <summary>
/// Decides which rules hold on a node: those of the newest order of the operator that is known here. An order mostly says what was
/// changed; where that does not lead to the set that it names, another member is asked for the whole of it.
/// </summary>
/// <remarks>Until the set has come, the one before stays in force. One caller at a time.</remarks>
public sealed class TrustMachine
{
    /// <summary>The pause before somebody is asked; doubled with each that had no answer.</summary>
    public static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest such pause.</summary>
    public static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    /// <summary>Sets that an operator handed in here, and whose order is still to come.</summary>
    public const int MaxOffers = 4;

    /// <summary>How long a set may be missing in a flock with a leader before the root key may go over it: what any member has is everywhere within seconds.</summary>
    public static readonly TimeSpan LostAfter = TimeSpan.FromMinutes(1);

    /// <summary>Answers without the set that must have come before anybody goes over it: silence says nothing of what others have.</summary>
    public const int LostAfterAnswers = 3;

    /// <summary>A member that showed more rules than this node has is taken to be gone once so many answers showed no more: five minutes of asking.</summary>
    public const int GoneAfterAnswers = 60;

    private readonly INodeSigner _signer;
    private readonly SeededRandom _random;
    private readonly List<SignedRules> _offers = [];
    private OperatorOrder? _wanted;
    private Instant _missingSince;
    private int _answersWithout;
    private int? _lastAnswerWithMore;
    private bool _isAsking;
    private TimeSpan _pause = FirstPause;

    /// <summary>A machine with what the disk has; its signature was checked.</summary>
    public TrustMachine(SignedRules? kept, INodeSigner signer, ulong seed)
    {
        (Current, _signer) = (kept, signer);
        _random = new SeededRandom(seed);
    }

    /// <summary>What holds; null where no operator ever said anything.</summary>
    public SignedRules? Current { get; private set; }

    /// <summary>The order whose set has not come yet; null where none is missing.</summary>
    public OperatorOrder? Wanted => _wanted;

    /// <summary>Unless it is complete, <see cref="Current"/> may allow what the flock forbids, and no call may pass.</summary>
    public Arrival Arrival { get; private set; }

    /// <summary>When <see cref="Tick"/> is due.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Takes a set whose order is about to come, where it was made from what holds.</summary>
    /// <param name="now">The owner's clock.</param>
    /// <param name="rules">The set with its order, which the flock has not judged yet.</param>
    /// <param name="roster">Who may give orders.</param>
    /// <returns>Why not, and what to do; null where it is taken.</returns>
    public string? Offer(Instant now, SignedRules rules, OperatorRoster roster)
    {
        ArgumentNullException.ThrowIfNull(rules);
        ArgumentNullException.ThrowIfNull(roster);
        if (Current?.Order.Id == rules.Order.Id)
            return null;
        // What is made here is made from older rules, or from none, and would wipe out theirs.
        if (_wanted is not null && _answersWithout - _lastAnswerWithMore < GoneAfterAnswers)
            return "Other members have rules that this node has not: give the command on one of those. 'crux trust rules' shows what a node has.";
        if (_wanted is { } wanted && !MayGoOver(now, wanted, rules.Order, roster))
            return "There are newer rules, and this node doesn't have them yet. Give the command again in a moment, or on another node. Where other members answer and none has them, the root key may go over them after a minute.";
        if (RuleOrder.BriefOf(Current?.Rules ?? RuleSet.Empty) != rules.Terms.Before)
            return "The rules have been changed since you looked. Give the command again.";
        if (_offers.Count == MaxOffers)
            _offers.RemoveAt(0);
        _offers.Add(rules);
        return null;
    }

    /// <summary>Takes an order that the flock has authenticated; orders of other kinds, and older ones, are no news.</summary>
    public void Learn(Instant now, OperatorOrder order, TrustOutbox outbox)
    {
        ArgumentNullException.ThrowIfNull(order);
        ArgumentNullException.ThrowIfNull(outbox);
        if (order.Kind != OrderKind.Rules || !IsNewer(order, Current?.Order) || !IsNewer(order, _wanted) || !RuleOrder.TryRead(order.Payload.Span, out var terms))
            return;
        if (Find(terms) is { } set && SignedRules.Join(order, set) is { } rules)
        {
            Adopt(rules, outbox);
            return;
        }
        (_wanted, _missingSince, _pause, _answersWithout, _lastAnswerWithMore) = (order, now, FirstPause, 0, null);
        NextDeadline = now + _random.Next(FirstPause);
    }

    /// <summary>Takes the orders that the node had before it was started.</summary>
    public void Recall(Instant now, IEnumerable<OperatorOrder> orders, TrustOutbox outbox)
    {
        ArgumentNullException.ThrowIfNull(orders);
        ArgumentNullException.ThrowIfNull(outbox);
        var hadNone = Current is null;
        foreach (var order in orders)
            Learn(now, order, outbox);
        // Its first orders may give the rules of long ago, which forbid less than what it has lost.
        if (hadNone && _wanted is not null)
            (Current, outbox.Adopted) = (null, null);
    }

    /// <summary>This node is of the flock with this uuid from now on: what the operator said to the one that it came from holds no more.</summary>
    public void Enter(Id128 lineage)
    {
        if (Current?.Order.Lineage != lineage)
            Current = null;
        if (_wanted?.Lineage != lineage)
            (_wanted, NextDeadline) = (null, Instant.Never);
        _offers.RemoveAll(offer => offer.Order.Lineage != lineage);
    }

    /// <summary>Takes all that a node knows which has just entered its flock. Call it again while it awaits orders.</summary>
    public void Arrive(Instant now, FlockAuthority flock, TrustOutbox outbox)
    {
        ArgumentNullException.ThrowIfNull(flock);
        foreach (var order in flock.Orders.Where(order => IsOf(order, flock)))
            Learn(now, order, outbox);
        Arrival = !flock.HasAllOrders ? Arrival.AwaitingOrders : _wanted is null ? Arrival.Complete : Arrival.AwaitingSet;
    }

    /// <summary>Asks somebody, where that is due.</summary>
    /// <param name="now">The owner's clock.</param>
    /// <param name="others">The members that can be asked.</param>
    /// <param name="isWhole">Whether there is an elected leader, and so most of the flock.</param>
    /// <param name="outbox">What is to be done.</param>
    public void Tick(Instant now, IReadOnlyList<NodeId> others, bool isWhole, TrustOutbox outbox)
    {
        ArgumentNullException.ThrowIfNull(others);
        ArgumentNullException.ThrowIfNull(outbox);
        if (_wanted is null || now < NextDeadline)
            return;
        // What is missing on this side of a partition is no more lost than the other side is.
        if (!isWhole)
            _missingSince = now;
        else if (others.Count == 0)
            (_answersWithout, _lastAnswerWithMore) = (LostAfterAnswers, null);
        if (_isAsking || others.Count == 0)
        {
            NextDeadline = now + LongestPause;
            return;
        }
        _isAsking = true;
        outbox.Ask = others[_random.Next(others.Count)];
        NextDeadline = now + LongestPause;
    }

    /// <summary>The member that was asked gave no answer: another one is asked, after a pause.</summary>
    public void Unanswered(Instant now) => Rest(now);

    /// <summary>Takes what a member that was asked answered: empty where it has nothing.</summary>
    /// <param name="now">The owner's clock.</param>
    /// <param name="bytes">What it sent.</param>
    /// <param name="flock">Whose orders count.</param>
    /// <param name="outbox">What is to be done.</param>
    /// <returns>False where the bytes are not what an honest member sends.</returns>
    public bool Answer(Instant now, ReadOnlySpan<byte> bytes, FlockAuthority flock, TrustOutbox outbox)
    {
        ArgumentNullException.ThrowIfNull(flock);
        ArgumentNullException.ThrowIfNull(outbox);
        Rest(now);
        if (_wanted is null)
            return true;
        // Both count only where the set is still wanted after this.
        _answersWithout++;
        if (bytes.IsEmpty)
            return true;
        if (!SignedRules.TryRead(bytes, out var rules) || !IsOf(rules.Order, flock))
            return false;
        if (Current is null)
            _lastAnswerWithMore = _answersWithout;
        // The flock has judged the very order that is wanted, and more may be known of operators where another comes from than here.
        if (rules.Order.Digest != _wanted.Digest)
        {
            if (!rules.Order.IsSignedUnder(flock.OperatorKey.Span, _signer))
                return false;
            if (flock.Roster.RoleOf(rules.Order) is < OperatorRole.Trust and var role)
                return role != OperatorRole.None;
            // One that the flock has not heard of comes by its gossip, if it is a true one. Taken from here, its number would go before all that operators order later.
            if (rules.Order.Sequence > flock.HighestSequence)
                return true;
        }
        if (!IsNewer(rules.Order, Current?.Order))
            return true;
        // Newer than what is wanted is better still; older is what a member has that waits itself.
        if (IsNewer(_wanted, rules.Order))
            _lastAnswerWithMore = _answersWithout;
        else
            Adopt(rules, outbox);
        return true;
    }

    /// <summary>Whether an order is for this very flock.</summary>
    public static bool IsOf(OperatorOrder order, FlockAuthority flock)
    {
        ArgumentNullException.ThrowIfNull(order);
        ArgumentNullException.ThrowIfNull(flock);
        return order.Bloc == flock.Bloc && order.Flock == flock.Flock && order.Lineage == flock.Lineage;
    }

    // An order of another lineage is of a flock that this one was absorbed from: whatever its number, it is over.
    private static bool IsNewer(OperatorOrder order, OperatorOrder? than) =>
        than is null || order.Lineage != than.Lineage || OperatorOrder.Compare(order, than) > 0;

    // What an operator named last before it was taken back may be nowhere, and so may what a node had alone that is no more.
    private bool MayGoOver(Instant now, OperatorOrder wanted, OperatorOrder order, OperatorRoster roster) =>
        _answersWithout >= LostAfterAnswers
        && (roster.RoleOf(wanted) < OperatorRole.Trust || (roster.RoleOf(order) == OperatorRole.Root && now - _missingSince >= LostAfter));

    private void Rest(Instant now)
    {
        _isAsking = false;
        if (_wanted is null)
            return;
        NextDeadline = now + (_pause / 2) + _random.Next(_pause);
        _pause = TimeSpan.FromTicks(Math.Min(2 * _pause.Ticks, LongestPause.Ticks));
    }

    private RuleSet? Find(RuleOrder terms)
    {
        foreach (var offer in _offers)
        {
            if (offer.Terms.Hash.SequenceEqual(terms.Hash))
                return offer.Rules;
        }
        var current = Current?.Rules ?? RuleSet.Empty;
        if (current.Hash.SequenceEqual(terms.Hash))
            return current;
        return terms.Changes.Count > 0 && RuleOrder.BriefOf(current) == terms.Before ? current.With(terms.Changes, out _) : null;
    }

    private void Adopt(SignedRules rules, TrustOutbox outbox)
    {
        Current = rules;
        outbox.Adopted = rules;
        // By their orders, not their revisions: two nodes may each have been given the same one, and the later order still needs its set.
        _offers.RemoveAll(offer => !IsNewer(offer.Order, rules.Order));
        if (_wanted is { } wanted && !IsNewer(wanted, rules.Order))
            (_wanted, NextDeadline) = (null, Instant.Never);
        if (Arrival == Arrival.AwaitingSet && _wanted is null)
            Arrival = Arrival.Complete;
    }
}
