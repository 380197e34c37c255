using Crux.Machines.Flock.Election;
using Crux.Machines.Flock.Events;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Scan;

/// <summary>
/// What a node does that finds itself evicted: it asks a few members, as a stranger would, and takes a new life only when they have
/// answered well for as long as they ask for. Hellos and challenges change nothing at anybody, and each answer proves both ways.
/// </summary>
internal sealed class Probation(FlockState state, Census census, Leadership leadership, Introductions introductions)
{
    /// <summary>Members asked.</summary>
    public const int MaxAsked = 8;

    /// <summary>Hellos in one round, shared among those asked.</summary>
    public const int HellosPerRound = 8;

    /// <summary>Of so many members, one word each, the greater part decides whether this node was evicted.</summary>
    public const int EnoughWords = 3;

    /// <summary>The part of hellos that must be answered: 40 % loss each way leaves 36 %, 80 % on the way in at most 20 %.</summary>
    public const double Well = 0.3;

    public static readonly TimeSpan RoundPeriod = TimeSpan.FromMilliseconds(125);

    /// <summary>Proved in addition to what is asked for: not everybody evicted this node at the same moment.</summary>
    public static readonly TimeSpan Margin = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Who failed once proves for so long at least. At 80 % loss on the way in a proof of 3 s is passed once in 5,000 times, which many a
    /// sick node does that tries again and again; one of 8 s, once in 10^8.
    /// </summary>
    public static readonly TimeSpan LaterProof = TimeSpan.FromSeconds(8);

    /// <summary>Without any answer for so long a proof begins again.</summary>
    public static readonly TimeSpan LongestGap = TimeSpan.FromSeconds(1);

    /// <summary>Rest after a proof that failed, twice as long each time.</summary>
    public static readonly TimeSpan FirstRest = TimeSpan.FromSeconds(1);

    /// <inheritdoc cref="FirstRest"/>
    public static readonly TimeSpan LongestRest = TimeSpan.FromSeconds(30);

    /// <summary>How long it is found out whether this node was evicted at all.</summary>
    public static readonly TimeSpan AskingTime = TimeSpan.FromSeconds(2);

    /// <summary>All members evict another within this, where nobody else was in question.</summary>
    public static readonly TimeSpan CutTime = TimeSpan.FromMilliseconds(400);

    /// <summary>And within this where somebody was: some wait for that one too (<see cref="Detection.Jury.MaxCutWait"/>).</summary>
    public static readonly TimeSpan LongestCutTime = TimeSpan.FromSeconds(1);

    /// <summary>Up to this part of those asked may be wrong, or lie, without more being asked: more may be the first that cut.</summary>
    public const double Few = 0.25;

    /// <summary>Where nobody answers for so long there is nobody to prove anything to.</summary>
    public static readonly TimeSpan GivesUpAfter = TimeSpan.FromSeconds(30);

    /// <summary>Who is out for so long is sick: that is more than any proof, and less than others remember an eviction.</summary>
    public static readonly TimeSpan Chronic = Relapses.Memory / 2;

    private readonly List<NetAddress> _asked = [];
    private readonly Dictionary<NetAddress, bool> _words = [];
    // Those that have asked for more than the first proof.
    private readonly HashSet<NetAddress> _strict = [];
    private MemberRecord? _verdict;
    private TimeSpan _proof;
    private TimeSpan _rest;
    private Instant _begunAt;
    private Instant _wordsFrom;
    private Instant _provesFrom;
    private Instant _answeredAt;
    private Instant _heardAt;
    private Instant _roundDue;
    private Instant _waryUntil;
    private int _sent;
    private int _answered;
    private uint _turn;

    /// <summary>It is being found out, or it is so: no word against this node is answered by a new life.</summary>
    public bool IsUnderWay => _verdict is not null;

    public Instant Due => IsUnderWay ? _roundDue : Instant.Never;

    /// <summary>What a node, asked by hello or by its own wish, holds of this one's slot. True where the usual answer to it has to wait.</summary>
    public bool Holds(NetAddress from, MemberRecord? held, TimeSpan proof, bool wasAsked)
    {
        if (IsUnderWay)
            Hear(from, held, proof, wasAsked);
        else if (held is { Status: RecordStatus.Evicted } verdict && proof > TimeSpan.Zero && verdict.Incarnation >= state.Me.Record.Incarnation && IsOneOfMine(from))
            Begin(verdict, from, proof);
        else if (held is { } word && IsWaryOf(word, from))
            Begin(word, from, proof);
        return IsUnderWay;
    }

    /// <summary>
    /// A member passes on something of this node. One that hears badly, was called mute, or was out of late, is likely to have been evicted: it asks, as if it had been
    /// told so when it introduced itself, before it answers by a new life. True where it does.
    /// </summary>
    public bool AsksFirst(MemberRecord verdict, NetAddress from)
    {
        if (!IsUnderWay && (IsWaryOf(verdict, from) || (verdict.Status == RecordStatus.Evicted && (IsDeaf || state.Now < state.HearsPoorlyUntil) && IsNews(verdict) && IsOneOfMine(from))))
            Begin(verdict, from, TimeSpan.Zero);
        return IsUnderWay;
    }

    public void Tick()
    {
        if (!IsUnderWay || state.Now < _roundDue)
            return;
        _roundDue = state.Now + RoundPeriod;
        Decide();
        if (!IsUnderWay || state.Now < _provesFrom)
            return;
        for (var i = 0; i < HellosPerRound; i++, _sent++)
            introductions.Hello(_asked[(int)(_turn++ % _asked.Count)], Reach.Proven);
    }

    private int Against => _words.Values.Count(isOut => isOut);

    // By those that answer at all: the others that are asked may be dead.
    private bool IsAnsweredBadly => _answered * _asked.Count < Well * _sent * _words.Count;

    // While it is out it hears of nobody's death: in the end those who answer have to do.
    private bool IsProved => _answered >= Well * _sent || (_rest == LongestRest && _words.Count > 0 && !IsAnsweredBadly);

    // Others remember that it was out, and want a long proof now; a life that it took without one would only be put off there, and then come in unproved.
    private bool IsWary => state.Now < _waryUntil || WasCalledMute;

    // Such a node hears of its eviction at once, and is answered as badly as one that is deaf.
    private bool WasCalledMute => state.Now - state.CalledMuteAt < GivesUpAfter;

    // Neither a few lucky beats nor the few answers that come at first speak for it.
    private bool IsDeaf => state.Now < state.DeafUntil;

    private bool ReachesFew => 2 * state.View.ReachableCount < state.View.LiveCount;

    private bool IsNews(MemberRecord word) => word.IsSameBoot(state.Me.Record) && word.CompareTo(state.Me.Record) > 0;

    // Where it has lost most of the flock again, the first word may be of a fellow in sickness, who holds everybody for unreachable.
    // Only a member's counts: parts of a small flock that have evicted each other merge at once, and a stranger moves nobody's life.
    private bool IsWaryOf(MemberRecord word, NetAddress from) => IsWary && IsNews(word) && state.View.IsLive(from)
        && (word.Status == RecordStatus.Evicted || (word.Status == RecordStatus.Unreachable && ReachesFew));

    // Who lives in another part of what was one flock speaks for that part only, also in the moment after it came back: there it is the usual merging.
    private bool IsOneOfMine(NetAddress from) => IsCompanion(from) || !state.View.Reachable.Any(member => IsCompanion(member.Address));

    private bool IsCompanion(NetAddress member) => member != state.Self.Address && state.View.IsLive(member) && !census.Relapses.IsJustBack(member);

    private void Begin(MemberRecord verdict, NetAddress from, TimeSpan proof)
    {
        (_verdict, _proof, _rest) = (verdict, proof, FirstRest);
        (_begunAt, _wordsFrom, _provesFrom, _answeredAt, _heardAt, _roundDue) = (state.Now, state.Now, state.Now, state.Now, state.Now, state.Now);
        (_sent, _answered) = (0, 0);
        _words.Clear();
        _strict.Clear();
        TakeProof(from, proof);
        _asked.Clear();
        _asked.Add(from);
        AskSome();
        _words[from] = true;
    }

    private void AskSome()
    {
        // Those of a rack that was cut off once more would speak for each other, and take lives that nobody else lets in.
        var beyond = _proof > Relapses.FirstProof && ReachesFew ? state.View.Unreachable.ToList() : [];
        for (var draw = 0; draw < Math.Min(beyond.Count, 2 * MaxAsked) && _asked.Count < MaxAsked; draw++)
            Ask(beyond[state.Random.Next(beyond.Count)].Address);
        for (var draw = 0; draw < 2 * MaxAsked && _asked.Count < MaxAsked; draw++)
            Ask(state.View.AnyReachable(state.Random).Address);
        // Among few, one that chance leaves out can turn the majority.
        foreach (var member in state.View.ReachableCount <= MaxAsked ? state.View.Reachable : [])
            Ask(member.Address);
        // All seem gone to this node: it is where they were that they are looked for.
        foreach (var lost in state.View.Lost)
        {
            if (_asked.Count == MaxAsked)
                break;
            Ask(lost.Address);
        }
    }

    // Of those asked so far most may have gone meanwhile.
    private void AskOthers()
    {
        var former = _asked.ToList();
        _asked.Clear();
        AskSome();
        if (_asked.Count == 0)
            _asked.AddRange(former);
        _words.Clear();
    }

    private void Ask(NetAddress address)
    {
        if (address != state.Self.Address && _asked.Count < MaxAsked && !_asked.Contains(address))
            _asked.Add(address);
    }

    private void Hear(NetAddress from, MemberRecord? held, TimeSpan proof, bool wasAsked)
    {
        // Who knows nobody was told by a single one, which may be no member: whoever else is found has a say.
        if (!_asked.Contains(from) && (state.View.ReachableCount > 1 || _asked.Count == MaxAsked))
            return;
        Ask(from);
        // Members call on one that is out by themselves, also while it rests: that makes up for no hello that was lost.
        if (wasAsked && state.Now >= _provesFrom)
            _answered++;
        (_answeredAt, _heardAt) = (state.Now, state.Now);
        // A sickness may outlast the tombstone: who has forgotten this node does not say that it is well.
        _words[from] = held is { Status: RecordStatus.Evicted } || (held is null && state.Now - _begunAt >= Chronic);
        if (held is { Status: RecordStatus.Evicted } verdict && verdict.CompareTo(_verdict!.Value) > 0)
            _verdict = verdict;
        TakeProof(from, proof);
    }

    // The longest counts, until all who asked for a long one have found that this node is needed.
    private void TakeProof(NetAddress from, TimeSpan proof)
    {
        if (proof > Relapses.FirstProof)
            _strict.Add(from);
        var isWaived = proof == Relapses.FirstProof && _strict.Remove(from) && _strict.Count == 0;
        if (isWaived || proof > _proof)
            _proof = proof;
    }

    private void Decide()
    {
        var against = Against;
        var asked = state.Now - _begunAt;
        var isEnough = _words.Count >= Math.Min(EnoughWords, _asked.Count);
        if (2 * against <= _words.Count)
            DecideFor(asked, against, isEnough);
        else if (!state.IsOut && !isEnough)
            End(asked >= (IsWary && IsAnsweredBadly ? GivesUpAfter : AskingTime));
        else if (!state.IsOut)
            BeOut();
        if (IsUnderWay && state.IsOut && state.Now - _heardAt >= GivesUpAfter)
            End(isOver: true);
        Weigh();
    }

    // Soon, because bad news of a member that does not refute it is believed; but the last to evict it are not to decide: what was said
    // before all had time to is asked anew.
    private void DecideFor(TimeSpan asked, int against, bool isEnough)
    {
        var cutTime = state.IsOut || IsDeaf || against > Few * _words.Count ? LongestCutTime : CutTime;
        if (asked < cutTime)
            return;
        if (_wordsFrom - _begunAt < cutTime)
            AskAnew();
        else
            End(isEnough || (!state.IsOut && asked >= AskingTime));
    }

    private void AskAnew()
    {
        _wordsFrom = state.Now;
        _words.Clear();
    }

    private void BeOut()
    {
        state.IsOut = true;
        leadership.Resign();
        state.Raise(new SelfEvicted(_proof, WasCalledMute));
    }

    private void Weigh()
    {
        if (!IsUnderWay || !state.IsOut)
            return;
        // What it takes for silence of others is its own being out.
        state.AbstainsUntil = state.Now + state.Options.BeatPeriod;
        if (state.Now < _provesFrom)
            return;
        if (state.Now - _answeredAt >= LongestGap && state.Now - _provesFrom >= LongestGap)
        {
            BeginProof(TimeSpan.Zero);
        }
        else if (state.Now - _provesFrom >= (_rest > FirstRest && _proof + Margin < LaterProof ? LaterProof : _proof + Margin))
        {
            if (IsProved)
            {
                End(isOver: true);
                return;
            }
            AskOthers();
            BeginProof(_rest);
            _rest = TimeSpan.FromTicks(Math.Min(LongestRest.Ticks, 2 * _rest.Ticks));
        }
    }

    private void BeginProof(TimeSpan rest)
    {
        (_provesFrom, _sent, _answered) = (state.Now + rest, 0, 0);
        // Nobody answers who is not asked.
        _heardAt += rest;
    }

    // A new life; those who were asked hear of it first.
    private void End(bool isOver)
    {
        if (!isOver)
            return;
        var verdict = _verdict!.Value;
        _verdict = null;
        if (state.IsOut || 2 * Against > _words.Count)
            _waryUntil = state.Now + Relapses.Memory;
        state.IsOut = false;
        census.Refute(verdict);
        foreach (var member in _asked)
            introductions.Hello(member, Reach.Proven);
    }
}
