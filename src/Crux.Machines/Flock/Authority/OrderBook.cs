using Crux.Machines.Flock.Durable;
using Crux.Machines.Flock.Events;

namespace Crux.Machines.Flock.Authority;

/// <summary>
/// The operator's orders that this node has seen, each of which is done once. The newest are kept; anything older than what was
/// forgotten is refused, so that an order recorded long ago can't be told again.
/// </summary>
internal sealed class OrderBook
{
    /// <summary>Orders remembered, those aside that have limits of their own. An operator gives a few a day; the oldest goes first.</summary>
    public const int MaxOrders = 64;

    /// <summary>
    /// Orders about rules. These may come often and only the last one counts, so they push out each other, and no order of
    /// another kind that somebody has yet to hear of; nor does any other push out the last of them.
    /// </summary>
    public const int MaxRuleOrders = 16;

    /// <summary>Orders to revoke, of up to 40 nodes each: a newcomer that has not heard of one would give that node keys.</summary>
    public const int MaxRevocations = 16;

    /// <summary>Orders by which those of former operators stand.</summary>
    public const int MaxUpholds = 4;

    /// <summary>
    /// Orders to approve or to deny that are older than <see cref="MaxOrders"/> others, and kept because an earlier revocation of the same node is, or the roll of members: a newcomer
    /// that heard of that alone would hide a node that was let in since. As many as undo one revocation, node by node; the oldest goes first, and then the roll counts no more.
    /// </summary>
    public const int MaxAmendments = OrderNodes.MaxNodes;

    /// <summary>All of them, with the one roster of operators, the one refounding and the one way of admission that hold.</summary>
    public const int MaxHeld = MaxOrders + MaxRuleOrders + MaxRevocations + MaxAmendments + MaxUpholds + MemberRoll.MaxOrders + 3;

    /// <summary>
    /// How far above the highest number so far a further operator may number an order: 557 years of milliseconds. One that is to be turned
    /// against the flock could else use up all numbers, and nobody could order anything after it.
    /// </summary>
    public const ulong MaxLeap = 1UL << 44;

    private readonly FlockState _state;
    private readonly List<OperatorOrder> _orders = [];
    private readonly SortedDictionary<OrderKind, OrderDuty> _duties = [];
    private readonly HashSet<Id128> _upheld = [];
    private ulong _floor;
    private ulong _sealedBy;

    /// <summary>A book as the disk has it: what is in there was done before.</summary>
    public OrderBook(FlockState state)
    {
        _state = state;
        if (state.Memory.Of(DurableKind.Orders) is not { } kept)
            return;
        (_floor, _orders) = OrderMemory.Read(kept.Span);
        // An earlier version kept more, which no newcomer would take: it would wait for ever to know all that this node knows.
        Trim();
        Recount();
    }

    /// <summary>The orders remembered, oldest first.</summary>
    public IReadOnlyList<OperatorOrder> Orders => _orders;

    /// <summary>Those of them that every member takes: not what an operator ordered as it was being taken back.</summary>
    public IEnumerable<OperatorOrder> Standing => _orders.Where(IsByRight);

    /// <summary>Who may give orders beside the root key.</summary>
    public OperatorRoster Roster { get; private set; } = OperatorRoster.Empty;

    /// <summary>Orders up to this sequence are too old, where their kind has no limit of its own.</summary>
    public ulong Floor => _floor;

    /// <summary>The highest sequence that is known. The order that sealed the flock counts, though it is forgotten: one to be absorbed has to be newer.</summary>
    public ulong HighestSequence => Math.Max(Math.Max(_floor, _sealedBy), _orders.Count == 0 ? 0 : _orders[^1].Sequence);

    /// <summary>Differs between books that hold different orders; 0 for an empty one.</summary>
    public ulong Digest { get; private set; }

    /// <summary>Grows with every order taken.</summary>
    public ulong Version { get; private set; }

    /// <summary>Says who does orders of a kind. One each.</summary>
    public void Serve(OrderKind kind, OrderDuty duty) => _duties.Add(kind, duty);

    /// <summary>The newest order of a kind; null where there is none.</summary>
    public OperatorOrder? Latest(OrderKind kind) => _orders.FindLast(order => order.Kind == kind);

    /// <summary>Takes an order from the operator of this very machine.</summary>
    /// <returns>Why not, and what to do; null where it is taken, now or earlier.</returns>
    public string? Place(OperatorOrder order)
    {
        if (_state.OperatorKey.IsEmpty)
            return "This node's flock file names no operator, so it takes no orders. Copy the flock file that 'crux secret new' made.";
        if (!IsForUs(order))
            return $"The order is for {order.Bloc}/{order.Flock}{(order.Lineage == 0 ? "" : $" ({order.Lineage})")}, and this node is of another flock. Run the command on a node of that flock.";
        if (Roster.RoleOf(order) == OperatorRole.None || order.IsSignedRight(_state) != true)
            return "The order is not signed by this flock's operator, nor by one that 'crux operator list' shows. Use the NAME.operator file that 'crux secret new' made together with this flock's NAME.flock.";
        if (!IsByRight(order))
            return $"Operator '{Roster.Find(OperatorRoster.KeyOf(order.SignerKey.Span))!.Name}' has the role {Word(Roster.RoleOf(order))}, and this takes {Word(OperatorRoster.RoleFor(order))}. Ask who has that; see 'crux operator list'.";
        if (Holds(order))
            return null;
        if (LeapsTooFar(order))
            return "The order's number is centuries ahead of the last one. Set this machine's clock, and give the command again.";
        if (IsTooOld(order))
            return "The order is older than what this node remembers, and may have been carried out before. Give the command again.";
        if (!_duties.TryGetValue(order.Kind, out var duty))
            return "This node's fulcrum does not know such orders: it is of another version than crux. Compare 'crux --version' with 'fulcrum --version'.";
        if (duty.Check(order) is { } problem)
            return problem;
        Take(order);
        return null;
    }

    /// <summary>Takes an order that another member passed on; true where it was news.</summary>
    public bool Learn(OperatorOrder order)
    {
        // Cheap things first: a signature costs a hundred times what anything else does.
        if (_state.OperatorKey.IsEmpty || !IsForUs(order) || !IsByRight(order) || IsTooOld(order) || LeapsTooFar(order) || Holds(order) || order.IsSignedRight(_state) != true)
            return false;
        Take(order);
        return true;
    }

    /// <summary>Whether it was taken before.</summary>
    public bool Holds(OperatorOrder order) => _orders.Exists(held => held.Fingerprint == order.Fingerprint);

    /// <summary>Whether who claims to have signed an order may give it, or the root key lets it stand.</summary>
    public bool IsByRight(OperatorOrder order) => Roster.RoleOf(order) >= OperatorRoster.RoleFor(order) || (UpheldOrders.MayName(order) && _upheld.Contains(order.Digest));

    /// <summary>
    /// Whether there may have been an order with this sequence that is remembered no more. Who came later never had it, and no floor above it either: but
    /// a full book, in which all is newer.
    /// </summary>
    public bool MayHaveForgotten(ulong sequence) =>
        sequence <= _floor || (_orders.Count(IsOther) == MaxOrders && sequence < _orders.Find(IsOther)!.Sequence);

    /// <summary>Of a node that the order with this sequence shut out: whether it was revoked, by that or before it, or may have been by one that is remembered no more.</summary>
    public bool MayBeRevoked(NodeId id, ulong sequence) => IsBeforeRevocations(sequence)
        || _orders.FindLast(order => order.IsFirm && order.Kind != OrderKind.Deny && OrderNodes.Overlap(order.Payload.Span, id.ToArray())) is { Kind: OrderKind.Revoke };

    /// <summary>Whether an order may be news to a member whose floor this is.</summary>
    public bool MayBeNews(OperatorOrder order, ulong floor) => OwnLimit(order.Kind) is not null || order.Sequence > floor || Amends(order);

    /// <summary>Forgets the orders that were for another flock than the one this has become: nobody takes them any more.</summary>
    public void Keep(BirthRecord record, bool isOther)
    {
        Forget(record);
        // How old is too old was true of the other flock's orders.
        if (isOther)
            _floor = 0;
        Save();
    }

    /// <summary>The same, of a book that has just been read: the disk hears of it with the next order.</summary>
    public void Forget(BirthRecord record)
    {
        _sealedBy = record.Order.Sequence;
        _orders.RemoveAll(order => !IsFor(order, record.Uuid));
        Recount();
    }

    private bool IsForUs(OperatorOrder order) => order.Flock == _state.Flock && order.Bloc == _state.Bloc && IsFor(order, _state.Uuid);

    private static bool IsFor(OperatorOrder order, Id128 uuid) => order.Lineage == uuid || (order.Lineage == 0 && OutlivesSealing(order, uuid));

    // Keys that were turned before the flock was sealed are turned: who had never heard of that order would wait for them for ever, and give them to nobody.
    // A refounding names its lineage in what it says, and binds the former voters afterwards as well: they may have been away all the while, and a
    // majority of them would elect. Whom to trust is said to sealed flocks only.
    private static bool OutlivesSealing(OperatorOrder order, Id128 uuid) =>
        order.Kind is OrderKind.RotateKeys or OrderKind.ReplaceSecret or OrderKind.Exclude
        || (order.Kind == OrderKind.Refound && RefoundTerms.TryRead(order.Payload.Span)?.Lineage == uuid);

    private void Take(OperatorOrder order)
    {
        Put(order);
        Version++;
        if (_duties.TryGetValue(order.Kind, out var duty))
            duty.Apply(order);
        _state.Raise(new OrderTaken(order));
    }

    // Kinds whose older orders are undone by newer ones, or have to reach whoever comes years later.
    private static int? OwnLimit(OrderKind kind) => kind switch
    {
        OrderKind.Operators => 1,
        OrderKind.Refound => 1,
        OrderKind.Admission => 1,
        OrderKind.Rules => MaxRuleOrders,
        OrderKind.Revoke => MaxRevocations,
        OrderKind.Uphold => MaxUpholds,
        OrderKind.Members => MemberRoll.MaxOrders,
        _ => null,
    };

    private bool IsTooOld(OperatorOrder order) =>
        OwnLimit(order.Kind) is { } limit ? IsBelow(order, kept => kept.Kind == order.Kind, limit)
        : order.Sequence > _floor ? MayBeOverruled(order)
        : !Amends(order) || (Amendments() is { Count: MaxAmendments } kept && CompareWorth(order, kept[0]) <= 0);

    // Whether it would be the first to go of those that push out each other.
    private bool IsBelow(OperatorOrder order, Func<OperatorOrder, bool> isOfThem, int limit) =>
        _orders.Count(isOfThem) == limit && OperatorOrder.Compare(order, _orders.First(isOfThem)) <= 0;

    // What was said of a node after a revocation that is kept, or after the members were named. A denial as well: it may take back the approval before it.
    private bool Amends(OperatorOrder order) => IsOfAdmission(order)
        && (Overrules(order)
            || (Latest(OrderKind.Admission) is { } admission && admission.Sequence < order.Sequence && _orders.Exists(kept => MemberRoll.Belongs(kept, admission))));

    private bool Overrules(OperatorOrder order) => _orders.Exists(kept => kept.Kind == OrderKind.Revoke && kept.Sequence < order.Sequence && OrderNodes.Overlap(kept.Payload.Span, order.Payload.Span));

    // The first to go stands first. Without what is said after the roll that counts no more; without what is said after a revocation a newcomer hides a member.
    private List<OperatorOrder> Amendments() => [.. _orders.Where(IsAmendment).Order(Comparer<OperatorOrder>.Create(CompareWorth))];

    private int CompareWorth(OperatorOrder one, OperatorOrder other) =>
        Overrules(one).CompareTo(Overrules(other)) is not 0 and var order ? order : OperatorOrder.Compare(one, other);

    private bool IsAmendment(OperatorOrder order) => order.Sequence <= _floor && Amends(order);

    // A revocation that came later may be forgotten, and nobody knows any more whom it named: a newcomer would let in a stolen node by the approval alone.
    private bool MayBeOverruled(OperatorOrder order) => IsOfAdmission(order) && IsBeforeRevocations(order.Sequence);

    private bool IsBeforeRevocations(ulong sequence) => _orders.Count(IsRevocation) == MaxRevocations && sequence <= _orders.Find(IsRevocation)!.Sequence;

    // Only while everything is remembered that was said of a node since: a newcomer would keep out who was approved, or let in who was revoked.
    private IReadOnlySet<NodeId>? FindMembers() => Latest(OrderKind.Admission) is { } admission && !IsBeforeRevocations(admission.Sequence) && _orders.Count(IsAmendment) < MaxAmendments
        ? MemberRoll.Read(_orders.FindAll(order => MemberRoll.Belongs(order, admission)))
        : null;

    private static bool IsOfAdmission(OperatorOrder order) => order.Kind is OrderKind.Approve or OrderKind.Deny;

    private static bool IsRevocation(OperatorOrder order) => order.Kind == OrderKind.Revoke;

    private bool IsOther(OperatorOrder order) => OwnLimit(order.Kind) is null && !IsAmendment(order);

    private bool LeapsTooFar(OperatorOrder order) => !order.SignerKey.IsEmpty && order.Sequence > HighestSequence && order.Sequence - HighestSequence > MaxLeap;

    private void Put(OperatorOrder order)
    {
        var place = _orders.BinarySearch(order, Comparer<OperatorOrder>.Create(OperatorOrder.Compare));
        _orders.Insert(place < 0 ? ~place : place, order);
        if (OwnLimit(order.Kind) is { } limit)
        {
            if (_orders.Count(kept => kept.Kind == order.Kind) > limit)
                _orders.Remove(_orders.Find(kept => kept.Kind == order.Kind)!);
        }
        else if (_orders.Count(IsOther) > MaxOrders)
        {
            var oldest = _orders.Find(IsOther)!;
            _floor = oldest.Sequence;
            if (!Amends(oldest))
                _orders.Remove(oldest);
        }
        Trim();
        Recount();
        Save();
    }

    // With a revocation goes what was kept for its sake, and what it may have overruled.
    private void Trim()
    {
        foreach (var outlived in _orders.FindAll(kept => MayBeOverruled(kept) || (OwnLimit(kept.Kind) is null && kept.Sequence < _floor && !Amends(kept))))
            _orders.Remove(outlived);
        foreach (var least in Amendments().SkipLast(MaxAmendments))
            _orders.Remove(least);
    }

    // Nobody waits for it: an order that a crash takes from this disk comes back from any other member, and is then done again.
    private void Save() => _state.Durable.Put(DurableKind.Orders, OrderMemory.Write(_floor, _orders));

    private void Recount()
    {
        Digest = 0;
        Roster = OperatorRoster.Empty;
        _upheld.Clear();
        foreach (var kept in _orders)
        {
            Digest += NameOf(kept);
            if (kept.Kind == OrderKind.Operators && OperatorRoster.TryRead(kept.Payload.Span, out var roster))
                Roster = roster;
            if (kept.Kind == OrderKind.Uphold)
                _upheld.UnionWith(UpheldOrders.Read(kept.Payload.Span));
        }
        _state.Admission.Name(FindMembers());
    }

    private static string Word(OperatorRole role) => role == OperatorRole.Root ? "the root key" : $"'{role.ToString().ToLowerInvariant()}'";

    /// <summary>Eight bytes that stand for an order where two books are compared.</summary>
    public static ulong NameOf(OperatorOrder order) => Mix.Two(order.Fingerprint.High, order.Fingerprint.Low);
}
