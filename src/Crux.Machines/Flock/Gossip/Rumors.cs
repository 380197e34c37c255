using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Election;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Gossip;

/// <summary>
/// News under way: pushed to a few random members a few times, by everyone to whom it is news. In a large flock records are
/// passed on a few times only, until a fifth or so has them: the comparison of views brings the rest for less.
/// </summary>
internal sealed class Rumors(FlockState state, Mail mail)
{
    /// <summary>In a flock of up to this many others, everybody gets every piece of news directly.</summary>
    public const int SmallFlock = 8;

    /// <summary>Up to this many members, everybody to whom a record is news passes it on.</summary>
    public const int MediumFlock = 64;

    /// <summary>Beyond so many members there is always news while the flock forms: rounds and comparisons take more of it along, less often.</summary>
    public const int LargeFlock = 1_024;

    /// <summary>Members told in one round, in a flock that is not small.</summary>
    public const int Fanout = 4;

    /// <summary>Rounds in which one piece of news is pushed on. Twelve copies from each node leave out one in 100,000.</summary>
    public const int Rounds = 3;

    /// <summary>The part of a large flock that a record is pushed to.</summary>
    public const double PushedPart = 0.25;

    public const int MaxRecords = 4_096;

    public const int MaxDatagramsPerRound = 8;

    // Put in the order of their blocks for each round.
    private readonly List<BlockNews> _news = [];
    private int _count;

    // Filed in _news with the next round: a datagram brings members of dozens of blocks, and each block's news lie somewhere else in memory.
    private readonly List<(ViewBlock Block, byte Slot, byte Hops)> _arrivals = [];

    // Of the block whose turn it is, in this round.
    private SlotSet _told;
    private readonly List<MemberRecord> _targets = [];
    private readonly List<(LeaderClaim Claim, int Left)> _claims = [];
    private Instant _lastRound;

    /// <summary>When the next round is due.</summary>
    public Instant Due => _count == 0 && _arrivals.Count == 0 && _claims.Count == 0 ? Instant.Never : _lastRound + state.Pace.AtLeastTwoTurns(Period);

    /// <summary>When a record of a live member last came in that is to be passed on: somebody has just joined.</summary>
    public Instant FreshAt { get; private set; } = state.Now - TimeSpan.FromMinutes(1);

    /// <summary>How often a record that comes from here is passed on.</summary>
    public int HopsFromHere
    {
        get
        {
            var members = state.View.LiveCount;
            if (members <= MediumFlock)
                return GossipCodec.Everywhere;
            // A newcomer shows itself to two that welcome it and to those it asks for the parts of the view: as many trees.
            var trees = 2 + (members / ViewExchange.HungryPartMembers);
            var tree = PushedPart * members / trees;
            return Math.Clamp((int)Math.Round(Math.Log(tree * (Fanout - 1) / Fanout, Fanout)), 1, GossipCodec.Everywhere - 1);
        }
    }

    // A leader's claim doesn't wait.
    private TimeSpan Period => state.View.LiveCount <= MediumFlock || _claims.Count > 0 ? state.Options.GossipPeriod
        : state.View.LiveCount <= LargeFlock ? 2 * state.Options.GossipPeriod : 4 * state.Options.GossipPeriod;

    /// <summary>Passes a record on, and has it passed on so many times in all.</summary>
    public void Tell(NetAddress address, int hops)
    {
        if (hops > 0 && state.View.FindBlock(BlockId.Of(address)) is { } block)
            Tell(block, SlotSet.Of(BlockId.SlotOf(address)), hops, early: state.View.LiveCount <= MediumFlock ? 1 : 0);
    }

    /// <summary>The same for members that have just entered a block, of which the first <paramref name="early"/> are news of a flock of <see cref="MediumFlock"/> at most.</summary>
    public void TellArrivals(ViewBlock block, in SlotSet slots, int hops, int early)
    {
        if (early > 0 || _count + _arrivals.Count + slots.Count > MaxRecords)
        {
            Tell(block, slots, hops, early);
            return;
        }
        FreshAt = state.Now;
        foreach (var slot in slots.Ascending)
            _arrivals.Add((block, (byte)slot, (byte)hops));
    }

    public void Tell(LeaderClaim claim)
    {
        _claims.RemoveAll(other => other.Claim.Leader == claim.Leader && other.Claim.Salt == claim.Salt);
        if (_claims.Count == GossipCodec.MaxClaims)
            _claims.RemoveAt(0);
        _claims.Add((claim, Rounds));
    }

    public void Tick()
    {
        if (state.Now < Due)
            return;
        _lastRound = state.Now;
        FileArrivals();
        ChooseTargets();
        _news.Sort(static (one, other) => one.Block!.Id.CompareTo(other.Block!.Id));
        var (next, hops) = (0, GossipCodec.Everywhere);
        _told = default;
        for (var made = 0; made < MaxDatagramsPerRound; made++)
        {
            LeaderClaim[] claims = made == 0 && _claims.Count > 0 ? [.. _claims.Select(entry => entry.Claim)] : [];
            if (claims.Length == 0 && next == _news.Count)
                break;
            var message = mail.Write(MessageKind.Gossip);
            GossipCodec.WriteHead(ref message, claims);
            WriteRecords(ref message, ref next, ref hops);
            foreach (var target in _targets)
                mail.Send(target, message);
        }
        AgeClaims();
        Forget();
    }

    private void Tell(ViewBlock block, in SlotSet slots, int hops, int early)
    {
        if (!slots.And(block.Live).IsEmpty)
            FreshAt = state.Now;
        // Which of two is filed first matters where room is short, and where they are told in more rounds than one.
        if (early > 0 || _count + _arrivals.Count + slots.Count > MaxRecords)
            FileArrivals();
        File(block, slots, hops, early);
    }

    private void FileArrivals()
    {
        foreach (var (block, slot, hops) in _arrivals)
            File(block, SlotSet.Of(slot), hops, early: 0);
        _arrivals.Clear();
    }

    private void File(ViewBlock block, SlotSet slots, int hops, int early)
    {
        var added = block.News is { } before ? slots.Without(before.Slots) : slots;
        if (added.Count > MaxRecords - _count)
            slots = slots.Without(added.Without(added.First(MaxRecords - _count)));
        if (slots.IsEmpty)
            return;
        _count = Math.Min(_count + added.Count, MaxRecords);
        var news = block.News ?? NewsOf(block);
        news.Tell(slots, hops, rounds: 1);
        if (early > 0)
            news.Tell(slots.First(early), hops, Rounds);
    }

    // What was sent grows older; the rest has its turn in the next round.
    private void WriteRecords(ref WireWriter message, ref int next, ref int hops)
    {
        var cursor = default(BlockCursor);
        for (; next < _news.Count; (next, hops, _told) = (next + 1, GossipCodec.Everywhere, default))
        {
            var news = _news[next];
            for (; hops > 0; hops--)
            {
                var slots = news.WithHops(hops).Without(_told);
                if (slots.IsEmpty)
                    continue;
                // A record that was forgotten meanwhile is no news.
                var rest = slots.And(news.Block!.Held);
                if (!rest.IsEmpty)
                    RecordSection.Write(ref message, ref cursor, news.Block, ref rest, hops == GossipCodec.Everywhere ? hops : hops - 1);
                var told = slots.Without(rest);
                _told.Add(told);
                _count -= news.Age(told);
                if (!rest.IsEmpty)
                    return;
            }
        }
    }

    private BlockNews NewsOf(ViewBlock block)
    {
        var news = state.Outbox.Scratch.SpareNews.TryPop(out var spare) ? spare : new BlockNews();
        (news.Block, block.News) = (block, news);
        _news.Add(news);
        return news;
    }

    private void Forget()
    {
        var kept = 0;
        for (var i = 0; i < _news.Count; i++)
        {
            var news = _news[i];
            if (!news.IsEmpty)
            {
                _news[kept++] = news;
                continue;
            }
            (news.Block!.News, news.Block) = (null, null);
            state.Outbox.Scratch.SpareNews.Push(news);
        }
        _news.RemoveRange(kept, _news.Count - kept);
    }

    private void ChooseTargets()
    {
        _targets.Clear();
        if (state.View.ReachableCount <= SmallFlock + 1)
        {
            _targets.AddRange(state.View.Reachable.Where(record => !state.IsMe(record)));
            return;
        }
        // All that are lacking are drawn before one is looked at, so that their blocks come together.
        Span<int> ranks = stackalloc int[Fanout];
        while (Fanout - _targets.Count is var lacking and > 0)
        {
            foreach (ref var rank in ranks[..lacking])
                rank = state.Random.Next(state.View.ReachableCount);
            foreach (var rank in ranks[..lacking])
            {
                if (state.View.Blocks.At(rank) is var record && !state.IsMe(record) && !_targets.Contains(record))
                    _targets.Add(record);
            }
        }
    }

    private void AgeClaims()
    {
        for (var i = _claims.Count - 1; i >= 0; i--)
        {
            var (claim, left) = _claims[i];
            if (left > 1)
                _claims[i] = (claim, left - 1);
            else
                _claims.RemoveAt(i);
        }
    }
}
