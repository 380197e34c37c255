using Crux.Machines.Flock;
using Crux.Machines.Flock.Membership;
using Crux.Simulator.Invariants;
using Crux.Simulator.Time;

namespace Crux.Simulator.Engine;

/// <summary>
/// A part of a world's nodes, and what is to happen to them. Whatever a node does to another takes the network's least latency at least, so a
/// shard may run that far ahead of the slowest other one (Chandy and Misra, 1979): on any number of threads the history is the same.
/// </summary>
/// <remarks>One thread at a time. Nodes that share an address are in one shard.</remarks>
internal sealed partial class Shard
{
    /// <summary>Events after which mail is taken, sooner than it has to be: what is to be foreseen must be here.</summary>
    private const int MailEvery = 4;

    private readonly FlockSimulation _world;
    private readonly List<SimulatedNode> _nodes;
    private readonly EventHeap _agenda = new();
    private readonly FlockOutbox _outbox = new();
    private readonly Shard[] _all;
    private readonly HashSet<int> _failed = [];
    private readonly Door[] _doors;
    private ulong _order;
    private int _steps;

    public Shard(FlockSimulation world, List<SimulatedNode> nodes, PayloadStore store, Shard[] all, Door[] doors, int number)
    {
        (_world, _nodes, _all, _doors, Number) = (world, nodes, all, doors, number);
        Payloads = new PayloadPool(store);
    }

    public int Number { get; }

    public PayloadPool Payloads { get; }

    /// <summary>The time of what happens now, in this shard.</summary>
    public long Now { get; set; }

    /// <summary>Whether other shards run at the same time.</summary>
    public bool IsAmongOthers { get; set; }

    /// <summary>What is to be told when the window is over.</summary>
    public List<Finding> Findings { get; } = [];

    /// <summary>Why it can't go on.</summary>
    public SimulationException? Stopped { get; private set; }

    public (long At, ulong Order) StoppedAt { get; private set; }

    /// <summary>How often the digest or the fence of one of its nodes changed.</summary>
    public long Changes { get; private set; }

    public long Events { get; private set; }

    public long Sent { get; private set; }

    public long SentBytes { get; private set; }

    public long Lost { get; private set; }

    /// <summary>Datagrams that came to a node which had accepted them before, in this life.</summary>
    public long Replays { get; private set; }

    public long ReplaysAccepted { get; private set; }

    public int Waiting => _agenda.Count;

    /// <summary>When the next event happens; the end of time where none waits.</summary>
    public long NextAt => _agenda.NextAt;

    /// <summary>Runs towards a time, as far as no other shard can send it anything earlier.</summary>
    /// <returns>Whether it got any further.</returns>
    public bool Advance(long end)
    {
        var door = _doors[Number];
        foreach (var other in _doors)
            end = other == door ? end : Math.Min(end, other.Horizon + _world.Wire.LeastWay);
        if (end <= door.Horizon)
            return false;
        // After the horizons were read: what was sent before them is here by now.
        TakeMail();
        Run(end);
        door.Horizon = end;
        return true;
    }

    public void TakeMail()
    {
        while (_doors[Number].Mail.TryDequeue(out var sent))
            _agenda.Push(sent);
    }

    /// <summary>Lets happen what happens before a time.</summary>
    public void Run(long end)
    {
        while (_agenda.NextAt < end)
        {
            var happening = _agenda.Pop();
            if (Stopped is not null && _failed.Contains(happening.Node))
                continue;
            _doors[Number].Horizon = happening.At;
            if (IsAmongOthers && Events % MailEvery == 0)
                TakeMail();
            (Now, _order, _steps) = (happening.At, happening.Order, 0);
            Events++;
            var node = _nodes[happening.Node];
            node.Trace.Add((ulong)Now);
            node.Trace.Add(((ulong)(uint)happening.From << 8) | (byte)happening.Kind);
            try
            {
                LookAtLeader(Happen(node, happening));
                if (happening.Kind == SimulatedEventKind.Resume && !node.IsPaused)
                    Woke(node);
            }
            catch (Exception error)
            {
                Stop(node, error as SimulationException ?? Failure($"{node.Name} threw at its {happening.Kind}: {error.Message}", error));
            }
        }
    }

    /// <summary>What comes now is done from outside, between windows.</summary>
    public void EnterFromOutside(long now) => (Now, _order) = (now, 0);

    public void Put(in SimulatedEvent added) => _agenda.Push(added);

    /// <summary>Takes out all that is to happen, to be put elsewhere.</summary>
    public List<SimulatedEvent> TakeAll()
    {
        var all = new List<SimulatedEvent>();
        while (_agenda.Count > 0)
            all.Add(_agenda.Pop());
        return all;
    }

    /// <summary>Has something happen that this node thought of, to itself or to another.</summary>
    public void Push(SimulatedNode source, long at, SimulatedEventKind kind, int target, int from = -1, int payload = -1)
    {
        var added = new SimulatedEvent(at, SimulatedEvent.OrderOf(source.Index, source.Thoughts++), target, from, payload, kind);
        var shard = target == source.Index || _all.Length == 1 ? Number : _world.Wire.Shards[target];
        if (shard != Number && IsAmongOthers)
            _doors[shard].Mail.Enqueue(added);
        else
            _all[shard].Put(added);
    }

    public void CountSent(int bytes)
    {
        Sent++;
        SentBytes += bytes;
    }

    public void CountLost() => Lost++;

    /// <summary>To be told, in the order of the history.</summary>
    public void Find(Action tell) => Findings.Add(new Finding(Now, _order, _steps++, tell));

    private void Broken(Invariant invariant, string what) => Find(() => _world.Broken(invariant, what));

    private SimulationException Failure(string what, Exception? inner = null) => _world.Failure(Now, what, inner);

    // It is thrown where the world is run, when all that came before has been told. The other nodes end their window, be they in this shard or not.
    private void Stop(SimulatedNode node, SimulationException why)
    {
        if (Stopped is null)
            (Stopped, StoppedAt) = (why, (Now, _order));
        _failed.Add(node.Index);
        _outbox.Clear();
    }

    private void Woke(SimulatedNode node) => Find(() => _world.Tell(_world.Leaders.Woke(node)));

    private void LookAtLeader(SimulatedNode node)
    {
        if (!node.HasActed)
            return;
        node.HasActed = false;
        var fence = node.Machine?.Fence;
        if (_world.Leaders.Falsifies is { } falsify)
            fence = falsify(node.Index, fence);
        if (fence == node.Fence)
            return;
        (node.Fence, Changes) = (fence, Changes + 1);
        Follows(node, fence);
    }

    // Of its own, as Evicted below: this is looked at after every event.
    private void Follows(SimulatedNode node, Machines.Flock.Keys.Fence? fence) => Find(() => _world.Tell(_world.Leaders.Breach(node, fence)));

    /// <summary>Has the checkers judge members that came into a node's view.</summary>
    public void Came(SimulatedNode node, in Arrivals arrivals)
    {
        if (_world.FalsifiesLives is null && _world.Membership.AreHarmless(node, arrivals))
            return;
        for (var i = 0; i < arrivals.Count; i++)
            Changed(node, arrivals.ChangeOf(i));
    }

    /// <summary>The same for any change.</summary>
    public void Changed(SimulatedNode node, LifeChange change)
    {
        if (_world.FalsifiesLives is { } falsify)
            change = falsify(node.Index, change);
        _world.Comebacks.Note(node, change);
        var membership = _world.Membership;
        if (membership.Breach(node, change, Now) is var (invariant, what))
            Broken(invariant, what);
        else if (MembershipInvariants.IsEviction(change))
            Evicted(node, change, Now);
    }

    // Of its own, for what a closure captures is allocated where its method begins, and most changes are no evictions.
    private void Evicted(SimulatedNode node, LifeChange change, long at) => Find(() => _world.Tell(_world.Membership.BreachOfEvicting(node, change, at)));
}
