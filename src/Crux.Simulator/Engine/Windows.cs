using System.Runtime.ExceptionServices;
using Crux.Simulator.Invariants;
using Crux.Simulator.Time;

namespace Crux.Simulator.Engine;

/// <summary>
/// Runs the shards of a world, window by window. A window begins with the next event of all and is ten times as long as the
/// network's least latency. Within it the shards run at once, none further ahead than that latency; at its end they meet, and what they
/// found is told in the order of the history.
/// </summary>
internal sealed class Windows : IDisposable
{
    /// <summary>Fewer events in a window than this are done sooner by one thread than others are told of them.</summary>
    private const double FewEvents = 40;

    /// <summary>Long enough that the shards have about as much to do, and so short that checkers see the world nearly as it was.</summary>
    private const int Latencies = 10;

    /// <summary>Shards for each of several workers: with more than one, a worker that is ahead can take work off one that is behind.</summary>
    private const int ShardsEach = 2;

    /// <summary>Nodes that follow each other are in one shard, so that two threads seldom write to the same line of memory.</summary>
    private const int Neighbours = 8;

    /// <summary>How much the last window counts in the mean of how many events one has.</summary>
    private const double Freshness = 1.0 / 16;

    private readonly FlockSimulation _world;
    private readonly List<SimulatedNode> _nodes;
    private readonly int _workers;
    private readonly Shard[] _shards;
    private readonly Door[] _doors;
    private readonly Lock _gate = new();
    private readonly List<string> _repeated = [];
    private readonly List<Finding> _told = [];
    private Crew? _crew;
    private volatile Exception? _failure;
    private long _end;
    private long _events;
    private double _usual;
    private int _peak;

    public Windows(FlockSimulation world, List<SimulatedNode> nodes, int workers)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(workers, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(workers, SimulationOptions.MaxWorkers);
        var store = new PayloadStore();
        (_world, _nodes, _workers) = (world, nodes, workers);
        _shards = new Shard[workers == 1 ? 1 : workers * ShardsEach];
        _doors = [.. _shards.Select(static _ => new Door())];
        for (var number = 0; number < _shards.Length; number++)
            _shards[number] = new Shard(world, nodes, store, _shards, _doors, number);
    }

    /// <summary>Nonces that a key met twice.</summary>
    public long NoncesRepeated { get; private set; }

    /// <summary>How often the digest or the fence of a node changed.</summary>
    public long Changes => _shards.Sum(static shard => shard.Changes);

    /// <summary>Where a node with an address of its own belongs.</summary>
    public Shard ShardOf(int node) => _shards[node / Neighbours % _shards.Length];

    /// <summary>What happened so far.</summary>
    public SimulationReport Report(ulong seed, TimeSpan now)
    {
        var trace = default(TraceHash);
        foreach (var node in _nodes)
            trace.Add(node.Trace.Value);
        return new SimulationReport(
            seed, now, _shards.Sum(it => it.Events), _shards.Sum(it => it.Sent), _shards.Sum(it => it.SentBytes), _shards.Sum(it => it.Lost), _peak, trace.Value,
            _shards.Sum(it => it.Replays), _shards.Sum(it => it.ReplaysAccepted));
    }

    /// <summary>Lets happen what happens up to a time.</summary>
    /// <param name="until">The last moment of it.</param>
    /// <param name="reached">Hears of each window's beginning, and of the time of what is told.</param>
    public void Run(long until, Action<long> reached)
    {
        TellFindings(reached);
        for (var next = NextAt(); next <= until; next = NextAt())
        {
            reached(next);
            if (_world.Bounds.Breach(next) is { } full)
                _world.Broken(Invariant.Bounded, full);
            _end = Math.Min(next + (Latencies * _world.Wire.LeastWay), until + 1);
            if (_shards.Length > 1 && _usual >= FewEvents)
                RunTogether(next);
            else
                RunOneByOne();
            TellFindings(reached);
            Count();
        }
    }

    /// <summary>A nonce was used twice; told after the window's findings. For any thread.</summary>
    public void TellRepeatedNonce(string what)
    {
        lock (_gate)
            _repeated.Add(what);
    }

    /// <summary>Makes a node part of another shard, with all that is to happen to it.</summary>
    public static void Regroup(SimulatedNode node, Shard shard)
    {
        var all = node.Shard.TakeAll();
        var was = node.Shard;
        node.Shard = shard;
        foreach (var one in all)
            (one.Node == node.Index ? shard : was).Put(one);
    }

    public void Dispose() => _crew?.Dispose();

    private long NextAt()
    {
        var next = long.MaxValue;
        foreach (var shard in _shards)
            next = Math.Min(next, shard.NextAt);
        return next;
    }

    private void RunOneByOne()
    {
        for (var next = NextAt(); next < _end; next = NextAt())
        {
            foreach (var shard in _shards)
                shard.Run(_shards.Length == 1 ? _end : Math.Min(_end, next + _world.Wire.LeastWay));
        }
    }

    private void RunTogether(long start)
    {
        _crew ??= new Crew(_workers, Work);
        foreach (var shard in _shards)
            (shard.IsAmongOthers, _doors[shard.Number].Horizon) = (true, start);
        _crew.Run();
        if (_failure is { } failure)
            ExceptionDispatchInfo.Throw(failure);
        foreach (var shard in _shards)
        {
            shard.IsAmongOthers = false;
            shard.TakeMail();
        }
    }

    // A thread keeps to its own shards, whose memory it has at hand, and takes another's only where it would wait for that.
    private void Work(int worker)
    {
        var waiting = default(SpinWait);
        try
        {
            while (_failure is null && !IsOver())
            {
                if (AdvanceSome(worker * ShardsEach))
                    waiting.Reset();
                else
                    waiting.SpinOnce(sleep1Threshold: -1);
            }
        }
        catch (Exception error)
        {
            // Memory has run out, most likely. The others must not wait for this shard.
            _failure = error;
        }
    }

    private bool AdvanceSome(int first)
    {
        var hasAdvanced = false;
        for (var i = 0; i < _shards.Length && (i < ShardsEach || !hasAdvanced); i++)
        {
            var number = (first + i) % _shards.Length;
            if (!_doors[number].TryEnter())
                continue;
            hasAdvanced |= _shards[number].Advance(_end);
            _doors[number].Leave();
        }
        return hasAdvanced;
    }

    private bool IsOver()
    {
        foreach (var door in _doors)
        {
            if (door.Horizon < _end)
                return false;
        }
        return true;
    }

    private void TellFindings(Action<long> reached)
    {
        Shard? stopped = null;
        foreach (var shard in _shards)
        {
            if (shard.Findings.Count > 0)
            {
                _told.AddRange(shard.Findings);
                shard.Findings.Clear();
            }
            if (shard.Stopped is not null && (stopped is null || shard.StoppedAt.CompareTo(stopped.StoppedAt) < 0))
                stopped = shard;
        }
        if (_told.Count == 0 && _repeated.Count == 0 && stopped is null)
            return;
        _told.Sort();
        foreach (var finding in _told)
        {
            if (stopped is not null && (finding.At, finding.Order).CompareTo(stopped.StoppedAt) > 0)
                break;
            reached(finding.At);
            finding.Tell();
        }
        _told.Clear();
        // In an order that says nothing of which thread was faster.
        _repeated.Sort(StringComparer.Ordinal);
        NoncesRepeated += _repeated.Count;
        foreach (var what in _repeated)
            _world.Broken(Invariant.NonceOnce, what);
        _repeated.Clear();
        if (stopped is not null)
            throw stopped.Stopped!;
    }

    private void Count()
    {
        var (events, waiting) = (0L, 0);
        foreach (var shard in _shards)
            (events, waiting) = (events + shard.Events, waiting + shard.Waiting);
        _usual += (events - _events - _usual) * Freshness;
        (_events, _peak) = (events, Math.Max(_peak, waiting));
    }
}
