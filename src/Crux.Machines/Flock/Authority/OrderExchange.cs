using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Keys;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Authority;

/// <summary>
/// Brings every order to every member: news goes to a few at once and on from there; what chance leaves out, and what newcomers
/// lack, comes by comparing books with somebody now and then.
/// </summary>
internal sealed class OrderExchange(FlockState state, Mail mail, OrderBook book, PendingSeal pending)
{
    /// <summary>In a flock of up to this many others, everybody gets every order directly.</summary>
    public const int SmallFlock = 8;

    /// <summary>Members told in one round, in a larger flock, and rounds in which an order is pushed.</summary>
    public const int Fanout = 4;

    /// <inheritdoc cref="Fanout"/>
    public const int Rounds = 3;

    /// <summary>Time between two rounds of pushing.</summary>
    public static readonly TimeSpan PushPeriod = TimeSpan.FromMilliseconds(60);

    /// <summary>Orders under way at once; later ones are left to the comparison.</summary>
    public const int MaxUnderWay = 8;

    /// <summary>Time between two comparisons while members or orders came lately.</summary>
    public static readonly TimeSpan EagerPeriod = TimeSpan.FromSeconds(1);

    /// <summary>The same while this node has no order: there mostly is none.</summary>
    public static readonly TimeSpan EmptyPeriod = TimeSpan.FromSeconds(3);

    /// <summary>Time between two comparisons otherwise: two bytes a second.</summary>
    public static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(45);

    /// <summary>How long after those comparisons stay eager.</summary>
    public static readonly TimeSpan EagerFor = TimeSpan.FromSeconds(8);

    /// <summary>Who may have been away compares within this time: until then it obeys operators and trusts nodes that the flock may have taken back.</summary>
    public static readonly TimeSpan ReturnDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>Datagrams with orders sent in answer, at once and a second.</summary>
    public const int AnswerBurst = 2 * OrderBook.MaxOrders;

    /// <inheritdoc cref="AnswerBurst"/>
    public const double AnswersPerSecond = 64;

    // What a comparison is: a question, or the answer to one. Who is not current asks to be told so by who is.
    private const byte Question = 0;
    private const byte AnswerOnly = 1;
    private const byte QuestionOfStale = 2;
    private const byte AnswerOfCurrent = 3;

    private readonly TokenBucket _answers = new(AnswerBurst, AnswersPerSecond);
    private readonly List<(OperatorOrder Order, int Left)> _underWay = [];
    private readonly List<ulong> _names = [];
    private Instant _pushDue;
    private Instant _compareDue = state.Now + state.Random.Next(EagerPeriod);
    private Instant _eagerUntil;
    private int _sizeSeen = 1;
    private int _fewestReached = 1;
    private uint _lifeSeen;
    private bool _wasStale;
    private bool _asksGranter;

    public Instant Due => Instant.Min(_underWay.Count == 0 ? Instant.Never : _pushDue, _compareDue);

    /// <summary>Begins to spread an order that this node has just taken.</summary>
    public void Tell(OperatorOrder order)
    {
        // Once the pushing is over: for what it left out, or had no room for.
        Hasten(EagerPeriod / 2, EagerPeriod);
        if (_underWay.Count == MaxUnderWay)
            return;
        if (_underWay.Count == 0)
            _pushDue = state.Now;
        _underWay.Add((order, Rounds));
    }

    public void Tick()
    {
        if (_underWay.Count > 0 && state.Now >= _pushDue)
            Push();
        if (NoteReturn() && book.Digest != 0)
            Hasten(TimeSpan.Zero, ReturnDelay);
        if (IsStale && !_wasStale)
            _compareDue = state.Now;
        _wasStale = IsStale;
        if (state.Now < _compareDue)
            return;
        var size = state.View.LiveCount;
        if (size > _sizeSeen)
            _eagerUntil = state.Now + EagerFor;
        _sizeSeen = size;
        var isEager = state.Now < _eagerUntil || IsStale;
        // Where nobody ever gave an order, nothing is asked but by those who have just found others.
        if ((isEager || book.Digest != 0) && (Granter() ?? Anybody()) is { } peer)
            Compare(peer, IsStale ? QuestionOfStale : Question);
        var period = IsStale ? EagerPeriod : book.Digest == 0 ? EmptyPeriod : isEager ? EagerPeriod : QuietPeriod;
        _compareDue = state.Now + (period / 2) + state.Random.Next(period);
    }

    /// <summary>Another member's book, in names.</summary>
    /// <param name="peer">The member.</param>
    /// <param name="hasKeys">Whether it said so with the flock's keys: then it is one that was let in.</param>
    /// <param name="reader">The rest of the message.</param>
    public bool OnOrders(Slot peer, bool hasKeys, ref WireReader reader)
    {
        var what = reader.Byte();
        var isAnswer = what is AnswerOnly or AnswerOfCurrent;
        var floor = reader.UInt64();
        _names.Clear();
        for (var left = reader.Byte(); left > 0 && !reader.Failed; left--)
            _names.Add(reader.UInt64());
        if (reader.Failed || !reader.AtEnd || _names.Count > OrderBook.MaxHeld)
            return false;
        // Whose orders count is said first: those of others are refused until it is known.
        var held = Answer(peer, floor, isRoster: true) + Answer(peer, floor, isRoster: false);
        if (what == AnswerOfCurrent && hasKeys && (held == _names.Count || floor < book.Floor))
            state.Admission.Confirm();
        var tellsCurrent = what == QuestionOfStale && state.Admission.IsCurrent;
        if ((tellsCurrent || (held < _names.Count && !isAnswer)) && _answers.TryTake(state.Now))
            Compare(peer.Record, tellsCurrent ? AnswerOfCurrent : AnswerOnly);
        return true;
    }

    /// <summary>One order, from whoever has it.</summary>
    public bool OnOrder(ref WireReader reader)
    {
        if (!OperatorOrder.TryRead(reader.Take(reader.UInt16()), out var order))
            return false;
        var secondsLeft = order.Kind == OrderKind.Seal ? reader.UInt16() : (ushort)0;
        if (reader.Failed || !reader.AtEnd)
            return false;
        if (!book.Learn(order))
            return true;
        pending.Limit(order, secondsLeft);
        Tell(order);
        return true;
    }

    // Others had given this node up, or it reaches half as many again as it did. Not with every newcomer: ten thousand would never come to rest.
    private bool NoteReturn()
    {
        var (life, reached) = (state.Me.Record.Incarnation, state.View.ReachableCount);
        var isBack = life != _lifeSeen || 2 * reached >= 3 * _fewestReached;
        (_lifeSeen, _fewestReached) = (life, isBack ? reached : Math.Min(_fewestReached, reached));
        return isBack;
    }

    private void Hasten(TimeSpan earliest, TimeSpan spread)
    {
        _eagerUntil = state.Now + EagerFor;
        if (_compareDue > state.Now + earliest + spread)
            _compareDue = state.Now + earliest + state.Random.Next(spread);
    }

    private int Answer(Slot peer, ulong floor, bool isRoster)
    {
        var held = 0;
        foreach (var order in book.Orders)
        {
            if (isRoster != order.Kind is OrderKind.Operators or OrderKind.Uphold)
                continue;
            if (_names.Contains(OrderBook.NameOf(order)))
                held++;
            else if (book.IsByRight(order) && book.MayBeNews(order, floor) && _answers.TryTake(state.Now))
                Send(peer.Record, order);
        }
        return held;
    }

    private void Push()
    {
        _pushDue = state.Now + PushPeriod;
        var others = state.View.ReachableCount - 1;
        for (var i = _underWay.Count - 1; i >= 0; i--)
        {
            var (order, left) = _underWay[i];
            if (others <= SmallFlock)
            {
                foreach (var member in state.View.Reachable)
                {
                    if (!state.IsMe(member))
                        Send(member, order);
                }
            }
            else
            {
                for (var told = 0; told < Fanout; told++)
                {
                    if (Anybody() is { } peer)
                        Send(peer, order);
                }
            }
            if (left > 1)
                _underWay[i] = (order, left - 1);
            else
                _underWay.RemoveAt(i);
        }
    }

    // It has keys, and may not know yet whom the operator shut out.
    private bool IsStale => !state.Admission.IsCurrent && (state.Gate.Ring.Active ?? state.Gate.Ring.Upcoming) is not null;

    // While the first keys spread hardly anybody is current, but whoever granted them is. Every second time: it may have died.
    private MemberRecord? Granter()
    {
        _asksGranter = IsStale && !_asksGranter;
        return _asksGranter && state.Gate.Ring.Upcoming?.GrantedBy is { } granter && state.View.TryGetLive(granter, out var record) ? record : null;
    }

    private MemberRecord? Anybody()
    {
        if (state.View.ReachableCount < 2)
            return null;
        var chosen = state.View.AnyReachable(state.Random);
        return state.IsMe(chosen) ? null : chosen;
    }

    private void Compare(MemberRecord peer, byte what)
    {
        var message = mail.Write(MessageKind.Orders);
        message.Byte(what);
        message.UInt64(book.Floor);
        // Who has to refuse one that is named would never have them all.
        var count = message.Next(1);
        count[0] = 0;
        foreach (var order in book.Standing)
        {
            message.UInt64(OrderBook.NameOf(order));
            count[0]++;
        }
        // In the join tier whoever was shut out could say it, in any member's name.
        if (what == AnswerOfCurrent && state.Gate.Ring.Upcoming is { } upcoming)
            mail.SendUnder(upcoming, peer.Address, peer.Salt, message);
        else
            mail.Send(peer, message);
    }

    private void Send(MemberRecord peer, OperatorOrder order)
    {
        var message = mail.Write(MessageKind.Order);
        message.UInt16((ushort)order.Raw.Length);
        message.Bytes(order.Raw.Span);
        if (order.Kind == OrderKind.Seal)
            message.UInt16(pending.SecondsLeft(order));
        mail.Send(peer, message);
    }
}
