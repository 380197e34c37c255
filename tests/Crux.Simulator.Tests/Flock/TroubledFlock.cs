using Crux.Machines;
using Crux.Machines.Flock.Events;
using Crux.Simulator.Invariants;

namespace Crux.Simulator.Tests.Flock;

/// <summary>
/// A flock of which the first few meet with mishaps, and the others, the bystanders, with none. The world's own checker excuses every eviction while
/// any link is cut, and for a while after; here none is excused among bystanders.
/// </summary>
internal sealed class TroubledFlock : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(6);

    private readonly int[] _all;
    private readonly SeededRandom _random;

    public TroubledFlock(ulong seed, int nodes, int troubled)
    {
        (_all, Troubled, _random) = ([.. Enumerable.Range(0, nodes)], [.. Enumerable.Range(0, troubled)], new SeededRandom(seed));
        Story = Scenario.Of(new SimulationOptions { Seed = seed, Network = new() { Loss = 0.01 }, Range = AddressRange.Around(0x0A42_0000, 26), KeepsGoing = true }, nodes);
        Story.PowerOn(over: TimeSpan.FromSeconds(1)).UntilRest("one view", TimeSpan.FromSeconds(30)).Run(TimeSpan.FromSeconds(8));
        World.Witness = (at, node, news) =>
        {
            var lost = news switch { MemberLeft left => left.Member, MemberChanged { Is.Status: MemberStatus.Unreachable } changed => changed.Is, _ => null };
            if (node >= troubled && lost is not null && World.IndexOf(lost.Id) >= troubled)
                Losses.Add($"seed {seed}, {at}, node{node}: {news.Text}");
        };
    }

    public Scenario Story { get; }

    public FlockSimulation World => Story.World;

    public int[] Troubled { get; }

    /// <summary>Each time that one bystander gave another up.</summary>
    public List<string> Losses { get; } = [];

    /// <summary>What else was broken. Two that are kept out for half a minute may evict each other meanwhile, and the world takes both for healthy by then.</summary>
    public IEnumerable<Breach> Breaches => World.Breaches.Where(breach => breach.Invariant != Invariant.NoFalseEviction);

    public void Befall(Mishap mishap, int[] nodes)
    {
        int[] others = [.. _all.Except(nodes)];
        if (mishap is Mishap.DeafTogether or Mishap.CutOff)
            World.Cut(others, nodes);
        if (mishap is Mishap.MuteTogether or Mishap.CutOff)
            World.Cut(nodes, others);
        foreach (var node in nodes.Where(World.IsRunning))
        {
            World.SetLoss(node, mishap switch { Mishap.Deaf => 1, Mishap.HardOfHearing => 0.8, _ => 0 }, mishap == Mishap.Mute ? 1 : 0);
            World.Starve(node, TimeSpan.FromMilliseconds(mishap == Mishap.Starved ? 30 : 0));
            if (mishap == Mishap.Paused)
                World.Pause(node, Pause);
            if (mishap == Mishap.Crashed)
                World.Crash(node);
        }
    }

    /// <summary>Mishaps by chance, some of which end before the next begins.</summary>
    public void Plague(int mishaps)
    {
        var kinds = Enum.GetValues<Mishap>();
        for (var i = 0; i < mishaps; i++)
        {
            Befall(kinds[_random.Next(kinds.Length)], [.. Troubled.Where(_ => _random.Next(4) > 0)]);
            Story.Run(_random.Next(TimeSpan.FromSeconds(15)));
            if (_random.Next(3) > 0)
                Mend().Run(TimeSpan.FromMilliseconds(10) + _random.Next(TimeSpan.FromSeconds(10)));
        }
    }

    public Scenario Mend()
    {
        foreach (var node in Troubled)
        {
            World.SetLoss(node, 0, 0);
            World.Starve(node, TimeSpan.Zero);
        }
        return Story.Heal().PowerOn(over: TimeSpan.FromMilliseconds(1));
    }

    public void Dispose() => Story.Dispose();
}
