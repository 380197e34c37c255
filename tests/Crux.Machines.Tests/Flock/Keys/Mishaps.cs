using Crux.Machines.Flock.Authority;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>What befalls the few machines of a sealed flock by chance, and how it ends.</summary>
internal static class Mishaps
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    /// <summary>Keys are ordered at one of these, or it pauses or goes on, dies, is started anew, or changes sides in a split; then some time passes.</summary>
    public static void Strike(TestFlock flock, TestNode[] nodes, Random chance)
    {
        ref var node = ref nodes[chance.Next(nodes.Length)];
        switch (chance.Next(7))
        {
            case 0 or 1 when !node.IsDead && !node.IsFrozen:
                SealedFlock.TryPlace(flock, node, OrderKind.RotateKeys, []);
                break;
            case 2:
                node.IsFrozen = !node.IsFrozen;
                break;
            case 3:
                node.IsDead = true;
                break;
            case 4 or 5:
                var island = node.Island;
                node = SealedFlock.StartAgain(flock, node);
                node.Island = island;
                break;
            case 6:
                node.Island = 1 - node.Island;
                break;
        }
        flock.Run(TimeSpan.FromSeconds(chance.Next(3) == 0 ? chance.NextDouble() : 10 * chance.NextDouble()));
    }

    /// <summary>All of them run again, and reach each other.</summary>
    public static void End(TestFlock flock, TestNode[] nodes)
    {
        foreach (ref var node in nodes.AsSpan())
        {
            (node.IsFrozen, node.Island) = (false, 0);
            if (node.IsDead)
                node = SealedFlock.StartAgain(flock, node);
        }
    }

    /// <summary>These have one view, an elected leader and the same keys, and no others are under way.</summary>
    public static bool AreWell(TestFlock flock, IReadOnlyCollection<TestNode> nodes) => flock.IsAtOne(nodes)
        && nodes.All(node => node.View.Grade == LeaderGrade.Fenced && node.Machine.Keys is { Generation: > 0, Next: 0 })
        && nodes.DistinctBy(node => node.Machine.State.Gate.Ring.Active!.Id).Count() == 1;
}
