using System.Collections.Immutable;
using Crux.Machines.Flock.Election.Fenced;

namespace Crux.Machines.Tests.Flock.Election;

/// <summary>
/// Some election machines on virtual time, with lossy wires, slow disks and clocks that differ by up to 500 ppm. After every step
/// it checks what must never be: two leaders of one term, two leases of one lineage at one true moment.
/// </summary>
internal sealed class ElectionNet
{
    private readonly PriorityQueue<ElectionPost, (long At, long Order)> _wire = new();
    private readonly Dictionary<(Id128 Lineage, ulong Term), NodeId> _leaders = [];
    private readonly SeededRandom _random;
    private ElectionNode? _claimant;
    private Instant _glanceAt;
    private long _order;

    public ElectionNet(ulong seed, int count, bool areClocksWorst = false)
    {
        _random = new SeededRandom(seed);
        Nodes = [.. Enumerable.Range(0, count).Select(i => new ElectionNode(i, 1 + (areClocksWorst ? (i % 2 == 0 ? -0.0005 : 0.0005) : (_random.NextDouble() - 0.5) * 0.001), Now))];
        foreach (var node in Nodes)
            Boot(node);
    }

    public List<ElectionNode> Nodes { get; }

    public Instant Now { get; private set; } = new(TimeSpan.TicksPerHour);

    public double Loss { get; set; }

    /// <summary>How long a node goes on seeing a leader that it can't reach any more: what failure detection takes.</summary>
    private static readonly TimeSpan Oversight = TimeSpan.FromSeconds(3.5);

    public TimeSpan DiskDelay { get; set; } = TimeSpan.FromMilliseconds(5);

    /// <summary>Whether leaders have whoever is there vote, as those of a flock do.</summary>
    public bool ReviewsVoters { get; set; }

    public TimeSpan Jitter { get; set; } = TimeSpan.FromMilliseconds(1);

    public long Delivered { get; private set; }

    public List<string> Breaches { get; } = [];

    public IEnumerable<ElectionNode> Fenced => Nodes.Where(node => node.IsFenced(Now));

    public ElectionNode? Leader => Fenced.SingleOrDefault();

    /// <summary>A flock whose first node was made its leader by all.</summary>
    public static ElectionNet Founded(ulong seed, int count, out TimeSpan took, double loss = 0, bool areClocksWorst = false)
    {
        var net = new ElectionNet(seed, count, areClocksWorst) { Loss = loss };
        var start = net.Now;
        net.Found(net.Nodes[0], net.Nodes);
        Assert.True(net.RunUntil(() => net.Leader is not null, TimeSpan.FromSeconds(3)), net.Describe());
        took = net.Now - start;
        return net;
    }

    public void Boot(ElectionNode node)
    {
        node.Machine = new FencedElection(node.Self.Id, node.Disk, new SeededRandom(_random.NextUInt64()), node.ClockAt(Now));
        (node.Requested, node.Saw) = (0, null);
        node.Lives++;
        node.Acquaintances.Clear();
    }

    /// <summary>The process is gone; what was on its way to the disk is there or is not.</summary>
    public void Crash(ElectionNode node)
    {
        foreach (var write in node.Writes)
        {
            if (_random.Next(2) == 0)
                node.Disk = write.Memory;
        }
        node.Writes.Clear();
        node.Backlog.Clear();
        (node.Machine, node.IsPaused) = (null, false);
    }

    /// <summary>The process ends in order: its last letters and its goodbye are under way, and whatever comes first is heard first.</summary>
    public void Leave(ElectionNode node)
    {
        Do(node, machine => machine.Leave(node.ClockAt(Now), HeirOf(node, node)));
        foreach (var other in Nodes.Where(other => other != node))
            Post(new(node, other, null));
        Crash(node);
    }

    public void HandOver(ElectionNode node) => Do(node, machine => machine.TryHandOver(node.ClockAt(Now), HeirOf(node, node)));

    public void Resume(ElectionNode node)
    {
        node.IsPaused = false;
        foreach (var post in node.Backlog)
            Deliver(post);
        node.Backlog.Clear();
    }

    public void Found(ElectionNode founder, params IEnumerable<ElectionNode> voters) =>
        Do(founder, machine => machine.Found(founder.ClockAt(Now), new Id128(_random.NextUInt64(), _random.NextUInt64()), 1, [.. voters.Select(voter => voter.Self)]));

    public void Do(ElectionNode node, Action<FencedElection> act)
    {
        act(node.Machine!);
        Flush(node);
    }

    /// <summary>Has the leader change the voters.</summary>
    public bool TryChange(params IEnumerable<Voter> voters)
    {
        var (done, leader) = (false, Leader!);
        Do(leader, machine => done = machine.TryChange(leader.ClockAt(Now), [.. voters]));
        return done;
    }

    public void Run(TimeSpan span) => RunUntil(() => false, span);

    public bool RunUntil(Func<bool> condition, TimeSpan limit)
    {
        for (var end = Now + limit; !condition();)
        {
            var next = NextEvent();
            if (next > end)
            {
                Now = end;
                return condition();
            }
            Now = Instant.Max(next, Now);
            Glance();
            Step();
            Check();
        }
        return true;
    }

    public string Describe() => $"at {Now}: " + string.Join("; ", Nodes.Select(node =>
        $"{node.Number} {(node.Machine is null ? "dead" : node.IsPaused ? "paused" : node.Machine.Role.ToString())} term {node.Machine?.Memory.Term} vote {node.Machine?.Memory.VoteTerm} "
        + $"lineage {(node.Machine?.Memory.Lineage ?? 0).High >> 48:x} set {node.Machine?.Memory.Set.Voters.Length}@{node.Machine?.Memory.Set.Stamp.Term}.{node.Machine?.Memory.Set.Stamp.Version} fenced {node.IsFenced(Now)}"))
        + " " + string.Join(" ", Breaches);

    // Whom a node takes for the next leader, by the voters that it knows.
    private NodeId HeirOf(ElectionNode asked, ElectionNode leader) =>
        asked.Machine!.Memory.Set.Voters.FirstOrDefault(voter => voter.Id != leader.Self.Id && Nodes[(int)voter.Id.Low - 1].Machine is not null).Id;

    private Instant NextEvent()
    {
        var next = _wire.TryPeek(out _, out var due) ? Instant.Min(_glanceAt, new Instant(due.At)) : _glanceAt;
        foreach (var node in Nodes)
        {
            if (node.Machine is null || node.IsPaused)
                continue;
            foreach (var write in node.Writes)
                next = Instant.Min(next, write.At);
            next = Instant.Min(next, node.WorldAt(node.Machine.Due));
        }
        return next;
    }

    // What each node's view shows of the leader that was elected last.
    private void Glance()
    {
        _glanceAt = Now + TimeSpan.FromMilliseconds(100);
        _claimant = Fenced.OrderBy(node => node.Machine!.Mandate!.Term).LastOrDefault() ?? _claimant;
        foreach (var node in Nodes.Where(node => node.Machine is not null && !node.IsPaused && node != _claimant && _claimant is not null))
        {
            var leads = !_claimant!.IsPaused && (_claimant.Machine is { Role: ElectionRole.Leading } || _claimant.IsFenced(Now));
            if (leads && _claimant.Island == node.Island)
                (node.Saw, node.SawAt) = (_claimant, Now);
            else if (_claimant.Machine is not null && !_claimant.IsPaused && _claimant.Island == node.Island)
                node.Saw = null;
            // Claims are told by gossip: now and then one gets through.
            if (ReviewsVoters && node.Saw == _claimant && Now == node.SawAt && _random.Next(10) == 0)
                Do(node, machine => machine.Follow(node.ClockAt(Now), _claimant.Machine!.Memory.Lineage, _claimant.Machine.Mandate!.Term));
            var isSeen = node.Saw is not null && Now - node.SawAt < Oversight && node.Saw.Machine?.Memory.Lineage == node.Machine!.Memory.Lineage;
            Voter? seen = isSeen ? node.Saw!.Self : null;
            if (node.Machine!.LeaderSeen != seen)
                Do(node, machine => machine.See(node.ClockAt(Now), seen));
        }
        if (_claimant?.Machine is { IsLeaderSeen: true })
            Do(_claimant, machine => machine.See(_claimant.ClockAt(Now), null));
        foreach (var leader in Fenced.Where(leader => ReviewsVoters && !leader.IsPaused && _random.Next(3) == 0).ToList())
            Do(leader, machine => machine.TryChange(leader.ClockAt(Now), VotersAfter(leader)));
    }

    // One at a time: out goes who left in order, or now and then who is missing; in comes somebody who is there.
    private ImmutableArray<Voter> VotersAfter(ElectionNode leader)
    {
        var voters = leader.Machine!.Memory.Set.Voters;
        var here = Nodes.Where(node => node is { Machine: not null, IsPaused: false } && node.Island == leader.Island).ToList();
        var gone = voters.FirstOrDefault(voter => !here.Exists(node => node.Self == voter) && (leader.Machine.Leaving.Contains(voter.Id) || _random.Next(60) == 0));
        if (gone.Id != default)
            return voters.Remove(gone);
        var wanted = here.Count < 3 ? here.Count : here.Count < 5 ? 3 : 5;
        if (voters.Length > wanted)
            return _random.Next(20) == 0 ? voters.Remove(voters.First(voter => voter != leader.Self)) : voters;
        var newcomers = here.Where(node => !voters.Contains(node.Self)).ToList();
        return voters.Length < wanted && newcomers.Count > 0 ? voters.Add(newcomers[_random.Next(newcomers.Count)].Self) : voters;
    }

    private void Deliver(ElectionPost post)
    {
        var to = post.To;
        if (to.Machine is null || !post.IsHeard())
            return;
        Delivered++;
        if (post.Message is { } message)
            Do(to, machine => machine.Receive(to.ClockAt(Now), post.From.Self, message));
        else
            Do(to, machine => machine.Release(to.ClockAt(Now), post.From.Self, HeirOf(to, post.From)));
    }

    private void Post(ElectionPost post)
    {
        if (post.To.Island == post.From.Island && _random.NextDouble() >= Loss)
            _wire.Enqueue(post, ((Now + TimeSpan.FromMicroseconds(200) + _random.Next(Jitter)).Ticks, _order++));
    }

    private void Step()
    {
        while (_wire.TryPeek(out var post, out var due) && due.At <= Now.Ticks)
        {
            _wire.Dequeue();
            if (post.To.IsPaused)
                post.To.Backlog.Add(post);
            else
                Deliver(post);
        }
        foreach (var node in Nodes.Where(node => node.Machine is not null))
        {
            while (!node.IsPaused && node.Writes.FindIndex(write => write.At <= Now) is var place and >= 0)
            {
                var (_, written, memory) = node.Writes[place];
                node.Writes.RemoveAt(place);
                node.Disk = memory;
                Do(node, machine => machine.Persisted(node.ClockAt(Now), written));
            }
            for (var ticks = 0; !node.IsPaused && node.WorldAt(node.Machine!.Due) <= Now; ticks++)
            {
                Do(node, machine => machine.Tick(node.ClockAt(Now)));
                if (ticks > 20)
                    throw new InvalidOperationException($"Node {node.Number} would tick for ever. {Describe()}");
            }
        }
    }

    private void Flush(ElectionNode node)
    {
        if (node.Requested < node.Machine!.Written)
        {
            node.Requested = node.Machine.Written;
            // One after the other, however the disk's mood changes.
            node.Writes.Add((Instant.Max(Now + (node.DiskDelay ?? DiskDelay), node.Writes.Count == 0 ? Now : node.Writes[^1].At), node.Requested, node.Machine.Memory));
        }
        foreach (var letter in node.Machine.Letters)
            Post(new(node, Nodes[(int)letter.To.Id.Low - 1], letter.Message));
        node.Machine.Letters.Clear();
    }

    private void Check()
    {
        foreach (var node in Fenced)
        {
            var (lineage, term) = (node.Machine!.Memory.Lineage, node.Machine.Mandate!.Term);
            if (!_leaders.TryAdd((lineage, term), node.Self.Id) && _leaders[(lineage, term)] != node.Self.Id)
                Breaches.Add($"Two lead in term {term} at {Now}.");
        }
        if (Fenced.GroupBy(node => node.Machine!.Memory.Lineage).Any(lineage => lineage.Count() > 1))
            Breaches.Add($"Two leases at {Now}: {string.Join(" and ", Fenced.Select(node => node.Number))}.");
    }
}
