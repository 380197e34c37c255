using System.Collections.Immutable;
using Crux.Machines.Flock.Authority;

namespace Crux.Machines.Flock.Keys;

/// <summary>What the operator orders about keys and admission. Keys go by the standing orders alone: who leads may be the only one to have another.</summary>
internal sealed class KeyOrders
{
    private readonly FlockState _state;
    private readonly OrderBook _book;
    private readonly Action<NetAddress> _hello;

    /// <param name="state">The machine's.</param>
    /// <param name="book">Where orders come from.</param>
    /// <param name="hello">Asks the node at an address to introduce itself: one that was approved should not have to find out.</param>
    public KeyOrders(FlockState state, OrderBook book, Action<NetAddress> hello)
    {
        (_state, _book, _hello) = (state, book, hello);
        book.Serve(OrderKind.RotateKeys, new OrderDuty(order => NeedsLeader() ?? NeedsIds(order, least: 0), _ => { }));
        book.Serve(OrderKind.Exclude, new OrderDuty(order => NeedsIds(order, least: 1), _ => { }));
        book.Serve(OrderKind.ReplaceSecret, new OrderDuty(CheckSecret, _ => { }));
        book.Serve(OrderKind.Admission, new OrderDuty(order => NeedsSealing() ?? (order.Payload.Length == 1 ? null : "The order names no way of admission. Give the command again."), SetMode));
        book.Serve(OrderKind.Members, new OrderDuty(CheckRoll, _ => { }));
        book.Serve(OrderKind.Approve, new OrderDuty(CheckAdmission, Approve));
        book.Serve(OrderKind.Deny, new OrderDuty(CheckAdmission, ShutOut));
        book.Serve(OrderKind.Revoke, new OrderDuty(order => NeedsSealing() ?? NeedsIds(order, least: 1), Revoke));
    }

    /// <summary>
    /// The join key that is to replace the flock file's with the next generation; null where none is. Read from the order each time: whoever leads
    /// may know that from its disk alone. The generation that opens it is forgotten a minute after the one that brings it is in use.
    /// </summary>
    public byte[]? OfferedJoinKey => LastSecret is { } order ? SecretOffer.Open(_state.Gate.Ring, order.Payload.Span, _state.Ciphers) : null;

    /// <summary>Whether an order to replace the secret is known.</summary>
    public bool HasReplacedSecret => LastSecret is not null;

    /// <summary>
    /// The orders, by name, after which no generation will do that was made or granted without knowing them: who is shut out by them may have that.
    /// </summary>
    public ImmutableArray<ulong> Outdating
    {
        get
        {
            var (secret, names) = (LastSecret, ImmutableArray<ulong>.Empty);
            foreach (var order in _book.Standing)
            {
                if (order.Kind == OrderKind.Revoke || order == secret)
                    names = names.Add(OrderBook.NameOf(order));
            }
            return names;
        }
    }

    /// <summary>The nodes that are shut out, the last said first. A denial may be as firm as a revocation, and still asks for no new keys.</summary>
    public IEnumerable<ShutOutNode> Barred => _state.Admission.Verdicts.Where(it => !it.Value.MayJoin).OrderByDescending(it => it.Value.Sequence)
        .Select(it => new ShutOutNode(it.Key, it.Value.Sequence, it.Value.IsFirm && _book.MayBeRevoked(it.Key, it.Value.Sequence)));

    /// <summary>The order that the present keys answer; 0 for none.</summary>
    public Func<ulong>? Answered { get; set; }

    /// <summary>Grows with every order.</summary>
    public ulong Version => _book.Version;

    private OperatorOrder? LastSecret => _book.Standing.LastOrDefault(order => order.Kind == OrderKind.ReplaceSecret);

    /// <summary>
    /// Does what the disk's orders say of admission once more: they are written apart from what came of them, and the power may have gone in
    /// between. An order that is known is never done again.
    /// </summary>
    public void Recall()
    {
        foreach (var order in _book.Orders)
        {
            if (order.Kind == OrderKind.Admission && order.Sequence != _state.Admission.ModeSequence)
                SetMode(order);
            if (order.Kind is not (OrderKind.Approve or OrderKind.Deny or OrderKind.Revoke))
                continue;
            foreach (var id in OrderNodes.Read(order.Payload.Span))
                _state.Admission.Say(id, order.Sequence, order.Kind == OrderKind.Approve, order.IsFirm);
        }
    }

    /// <summary>The sequence of the last order that asks for a new generation; 0 for none.</summary>
    public ulong LastAsking => _book.Standing.LastOrDefault(order => order.Kind is OrderKind.RotateKeys or OrderKind.ReplaceSecret or OrderKind.Revoke)?.Sequence ?? 0;

    /// <summary>Whether this node knows the orders that a notice answers and heeds. Until it does, it may not know whom they shut out.</summary>
    public bool KnowsAllOf(KeyNotice notice) =>
        IsAmong(_book.Orders, notice.Order) && (notice.Heeded.IsEmpty || !notice.Heeded.Except(_book.Orders.Select(OrderBook.NameOf)).Any());

    /// <summary>Whether every member can come to know the order with this sequence, or may have forgotten it.</summary>
    public bool Stands(ulong sequence) => IsAmong(_book.Standing, sequence);

    /// <summary>The members that a rotation waits for: all within reach, but those whom the operator excluded or does not let in.</summary>
    public List<KeyMember> CountedMembers()
    {
        var (members, excluded, admission) = (new List<KeyMember>(_state.View.ReachableCount), Excluded().ToHashSet(), _state.Admission);
        foreach (var record in _state.View.Reachable)
        {
            var blob = _state.View.BlobOf(record.Address);
            if (blob is not null && (admission.IsRevoked(blob.Id) || excluded.Contains(blob.Id) || (admission.KnowsMembers && admission.Waits(blob.Id))))
                continue;
            // Whoever waits for approval may have met members when they had no keys, and is granted none. Once they have, it is rather an old member
            // that this node did not know when approval began, as are most in a large flock.
            var mayWait = blob is not null && admission.Waits(blob.Id) && !_state.Gate.HasKeys(record.Salt);
            if (!mayWait || _state.Gate.Ring.Active is not null)
                members.Add(new KeyMember(record.Salt, record.Address, IsKnown: blob is not null && !mayWait));
        }
        return members;
    }

    /// <summary>Those for whom the operator said not to wait, with the last order to rotate or since.</summary>
    public IEnumerable<NodeId> Excluded()
    {
        for (var i = _book.Orders.Count - 1; i >= 0; i--)
        {
            var order = _book.Orders[i];
            if (!_book.IsByRight(order))
                continue;
            foreach (var id in order.Kind is OrderKind.RotateKeys or OrderKind.Exclude ? OrderNodes.Read(order.Payload.Span) : [])
                yield return id;
            // What was said of an earlier rotation counts for that one. Who misses the one that replaces the secret can't ask for it afterwards.
            if (order.Kind is OrderKind.RotateKeys or OrderKind.ReplaceSecret)
                yield break;
        }
    }

    private bool IsAmong(IEnumerable<OperatorOrder> orders, ulong sequence) => _book.MayHaveForgotten(sequence) || orders.Any(order => order.Sequence == sequence);

    private static string? NeedsIds(OperatorOrder order, int least) =>
        (order.Payload.Length % NodeId.SizeBytes == 0 || OrderNodes.AreFirm(order.Payload.Span)) && order.Payload.Length >= least * NodeId.SizeBytes ? null : "The order names no node. Give the command again.";

    // A flock that is not sealed is one with any other of its name that it meets: who was kept out here would come in with that.
    private string? NeedsSealing() => _state.Uuid == 0
        ? "The flock is not sealed, and whom to trust is said to one flock for good. Seal it first: 'crux flock seal --expect N --operator-key FILE'."
        : null;

    private string? NeedsLeader() => _state.Fence is null || _state.Gate.Ring.Active is null
        ? "There is no fenced leader yet, or the flock's first keys are still on their way: only such a leader makes new ones. See 'crux leader' and 'crux key show'."
        : null;

    private string? CheckSecret(OperatorOrder order) => NeedsLeader() ?? (SecretOffer.Open(_state.Gate.Ring, order.Payload.Span, _state.Ciphers) is null
        ? "The order was made under keys that have been replaced since. Give the command again."
        : null);

    private void SetMode(OperatorOrder order)
    {
        var members = new List<NodeId>();
        // Who has just come may have met others that wait as it did: those who were there say who was. Nor was who goes by keys that answer a later order.
        var wasThere = (_state.Admission.IsCurrent || _state.Gate.Ring.Count == 0) && (Answered?.Invoke() ?? 0) <= order.Sequence;
        foreach (var record in _state.View.Live)
        {
            if (wasThere && _state.View.BlobOf(record.Address) is { } blob)
                members.Add(blob.Id);
        }
        _state.Admission.SetMode(order.Payload.Span is [1], order.Sequence, members);
    }

    private string? CheckRoll(OperatorOrder order) => NeedsSealing() ?? (_state.Admission.NeedsApproval && _book.Latest(OrderKind.Admission) is { } admission && MemberRoll.Belongs(order, admission) ? null
        : "Another order about admission was given meanwhile, and whom this one names may be members no more. Give the command again.");

    private string? CheckAdmission(OperatorOrder order)
    {
        if ((NeedsSealing() ?? NeedsIds(order, least: 1)) is { } problem)
            return problem;
        foreach (var id in order.IsFirm ? [] : OrderNodes.Read(order.Payload.Span))
        {
            if (_state.Admission.Find(id) is { IsFirm: true } verdict && verdict.MayJoin != (order.Kind == OrderKind.Approve))
                return $"Whether to trust node {id} was said by an operator who may say so: to change that takes the role 'trust' too. Ask who has it; see 'crux operator list'.";
        }
        return null;
    }

    // What an operator says who may not say whom to trust undoes no revocation; what one says who may is beyond the others.
    private void Approve(OperatorOrder order)
    {
        foreach (var id in OrderNodes.Read(order.Payload.Span))
        {
            foreach (var node in _state.Admission.Pending)
            {
                if (node.Id == id)
                    _hello(node.Address);
            }
            _state.Admission.Say(id, order.Sequence, mayJoin: true, order.IsFirm);
        }
    }

    private void Revoke(OperatorOrder order)
    {
        ShutOut(order);
        // Another may be on its way: who knows only this one would give the keys that both ask for to whom the other shuts out.
        _state.Admission.Doubt(_state.Now + KeyDesk.TimeToLearn);
    }

    private void ShutOut(OperatorOrder order)
    {
        foreach (var id in OrderNodes.Read(order.Payload.Span))
            _state.Admission.Say(id, order.Sequence, mayJoin: false, order.IsFirm);
    }
}
