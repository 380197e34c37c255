namespace Crux.Machines.Tests.Flock.Election;

/// <summary>Whatever may happen to voters, by chance and on top of each other.</summary>
public sealed class ElectionChaosStories
{
    /// <summary>Seeds told on every run; CRUX_ELECTION_SEEDS asks for more.</summary>
    private const int Seeds = 400;

    private const int Steps = 60;

    private static readonly TimeSpan[] SlowestDisks = [TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(4)];

    [Fact]
    public void Voters_of_one_flock_never_give_two_leases_and_elect_again() => Tell(isOneFlock: true, (net, chance) =>
    {
        net.Found(net.Nodes[0], net.Nodes.Take(1 + chance.Next(net.Nodes.Count)));
        Assert.True(net.RunUntil(() => net.Leader is not null, TimeSpan.FromSeconds(3)), net.Describe());
        return () => { };
    });

    [Fact]
    [Trait("Length", "Long")]
    public void Founders_of_many_lineages_never_give_two_leases_of_one() => Tell(isOneFlock: false, (net, chance) => () =>
    {
        foreach (var founder in net.Nodes.Where(node => node is { Machine.Memory.IsBorn: false, IsPaused: false } && chance.Next(3) == 0).ToList())
            net.Found(founder, [founder, .. net.Nodes.Where(node => node != founder && chance.Next(3) != 0)]);
    });

    private static void Tell(bool isOneFlock, Func<ElectionNet, SeededRandom, Action> begin)
    {
        var seeds = ulong.TryParse(Environment.GetEnvironmentVariable("CRUX_ELECTION_SEEDS"), out var asked) ? asked : Seeds;
        for (var seed = 1UL; seed <= seeds; seed++)
        {
            // Of a third all clocks are off by the most that is promised, one half fast and the other slow.
            var net = new ElectionNet(seed, count: 2 + (int)(seed % 4), areClocksWorst: seed % 3 == 0) { ReviewsVoters = true };
            var chance = new SeededRandom(seed + 1000);
            var goOn = begin(net, chance);
            var slowest = SlowestDisks[chance.Next(SlowestDisks.Length)];
            net.Loss = chance.NextDouble() * 0.4;
            for (var step = 0; step < Steps; step++)
            {
                (net.DiskDelay, net.Jitter) = (chance.Next(slowest), chance.Next(chance.Next(8) == 0 ? TimeSpan.FromSeconds(3) : TimeSpan.FromMilliseconds(300)));
                goOn();
                Disturb(net, chance);
                net.Run(chance.Next(TimeSpan.FromSeconds(chance.Next(3) == 0 ? 12 : 2)));
                Assert.True(net.Breaches.Count == 0, $"seed {seed}: {net.Describe()}");
            }
            Recover(net);
            // Of many lineages those come to one whose leaders are seen: here nobody may lead any.
            Assert.True(!isOneFlock || net.RunUntil(() => net.Leader is not null, TimeSpan.FromSeconds(40)), $"seed {seed}: {net.Describe()}");
        }
    }

    private static void Disturb(ElectionNet net, SeededRandom chance)
    {
        var node = chance.Next(3) == 0 && net.Fenced.FirstOrDefault() is { } leader ? leader : net.Nodes[chance.Next(net.Nodes.Count)];
        switch (chance.Next(11))
        {
            case 0 when node.Machine is not null:
                net.Crash(node);
                if (chance.Next(2) == 0)
                    net.Boot(node);
                break;
            case 1 or 2 when node.Machine is null:
                net.Boot(node);
                break;
            case 3 when node.Machine is not null:
                node.IsPaused = true;
                break;
            case 4 when node.IsPaused:
                net.Resume(node);
                break;
            case 5:
                node.Island ^= 1;
                break;
            case >= 9 when node is { Machine: not null, IsPaused: false }:
                net.HandOver(node);
                break;
            case >= 6 when node is { Machine: not null, IsPaused: false }:
                if (chance.Next(2) == 0)
                {
                    net.Do(node, machine => machine.Retire(node.ClockAt(net.Now)));
                    net.Run(chance.Next(TimeSpan.FromSeconds(1.5)));
                }
                net.Leave(node);
                net.Run(chance.Next(TimeSpan.FromMilliseconds(400)));
                if (chance.Next(4) != 0)
                    net.Boot(node);
                node.Island ^= chance.Next(3) == 0 ? 1 : 0;
                break;
        }
    }

    private static void Recover(ElectionNet net)
    {
        (net.Loss, net.Jitter, net.DiskDelay) = (0.01, TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(5));
        foreach (var node in net.Nodes)
        {
            node.Island = 0;
            if (node.Machine is null)
                net.Boot(node);
            else if (node.IsPaused)
                net.Resume(node);
        }
    }
}
