using Crux.Machines.Flock;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Tests.Flock;

/// <summary>What stories of sealed flocks have in common: how one begins, and how its operator speaks.</summary>
internal static class SealedFlock
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    /// <summary>A whole flock with its first keys, sealed.</summary>
    public static TestFlock Of(int count, ulong seed)
    {
        var flock = new TestFlock(seed);
        flock.Start(Enumerable.Range(1, count));
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && HaveKeys(flock, 1), Patience), Describe(flock));
        Seal(flock, [.. flock.Nodes]);
        return flock;
    }

    /// <summary>One that is not sealed yet, and has had its keys for so long that members take nothing without them.</summary>
    public static TestFlock InService(int count, ulong seed, FlockOptions? options = null)
    {
        var flock = new TestFlock(seed) { Options = options ?? new() { Ranges = [TestFlock.Range] } };
        flock.Start(Enumerable.Range(1, count));
        Assert.True(flock.RunUntil(() => flock.IsAtOneInNumber() && HaveKeys(flock, 1), Patience), Describe(flock));
        flock.Run(Epochs.Grace + TimeSpan.FromSeconds(5));
        return flock;
    }

    public static void Seal(TestFlock flock, TestNode[] nodes)
    {
        Assert.Null(flock.Seal(nodes[0], (uint)nodes.Length));
        Assert.True(flock.RunUntil(() => nodes.All(node => node.Machine.Sealing.Uuid != 0), Patience));
        flock.Run(TimeSpan.FromSeconds(5));
    }

    /// <summary>Gives an order as <c>crux</c> does: numbered by the clock, or above what the node has seen.</summary>
    public static void Place(TestFlock flock, TestNode at, OrderKind kind, params byte[] payload) => Assert.Null(TryPlace(flock, at, kind, payload));

    /// <summary>The same where it may be refused; why it is, or null.</summary>
    public static string? TryPlace(TestFlock flock, TestNode at, OrderKind kind, byte[] payload) =>
        flock.Place(at, flock.Order(at, kind, payload, Math.Max(at.Machine.Authority.HighestSequence + 1, (ulong)(flock.Now.Ticks / TimeSpan.TicksPerMillisecond))));

    /// <summary>From now on the operator approves each node, and says who is a member already, as <c>crux</c> does.</summary>
    public static void Approve(TestFlock flock, TestNode at, params IReadOnlyCollection<NodeId> members)
    {
        Place(flock, at, OrderKind.Admission, 1);
        foreach (var part in MemberRoll.Write(at.Machine.Orders.Latest(OrderKind.Admission)!.Sequence, members))
            Place(flock, at, OrderKind.Members, part);
    }

    /// <summary>Makes these the flock's operators, beside the root key, and returns the order that says so.</summary>
    public static OperatorOrder Employ(TestFlock flock, params (string Name, OperatorRole Role, INodeSigner Signer)[] operators)
    {
        var roster = OperatorRoster.Empty;
        foreach (var (name, role, signer) in operators)
            roster = roster.With(new(name, OperatorRoster.KeyOf(signer.PublicKey.Span), role), out _)!;
        var order = flock.Order(flock.Nodes[0], OrderKind.Operators, roster.ToPayload());
        Assert.Null(flock.Place(flock.Nodes[0], order));
        Assert.True(flock.RunUntil(() => flock.Living.All(node => node.Machine.Orders.Roster.Operators.SequenceEqual(roster.Operators)), Patience));
        return order;
    }

    /// <summary>Everybody seals with this generation, and no other is under way.</summary>
    public static bool HaveKeys(TestFlock flock, uint generation) => flock.Living.All(node => node.Machine.Keys is { Next: 0 } keys && keys.Generation == generation);

    public static TestNode LeaderOf(TestFlock flock) => flock.Living.First(node => node.Machine.Fence is { IsMine: true });

    /// <summary>A member that doesn't lead, and is none of these.</summary>
    public static TestNode MemberOf(TestFlock flock, params TestNode[] but) => flock.Living.First(node => node.Machine.Fence is { IsMine: false } && !but.Contains(node));

    public static TestNode StartAgain(TestFlock flock, TestNode node, byte[]? secret = null)
    {
        node.IsDead = true;
        return flock.Start(TestFlock.HostOf(node.Address), secret: secret);
    }

    /// <summary>The power goes for all, and comes back.</summary>
    public static void CutPower(TestFlock flock)
    {
        var living = flock.Living.ToList();
        living.ForEach(node => node.IsDead = true);
        flock.Run(TimeSpan.FromSeconds(5));
        living.ForEach(node => StartAgain(flock, node));
    }

    /// <summary>What the others seal with is not among the keys of who was shut out.</summary>
    public static void AssertShutOut(TestFlock flock, TestNode thief)
    {
        var others = flock.Living.Where(node => node != thief).ToList();
        Assert.True(flock.RunUntil(() => flock.IsAtOne(others), Patience), Describe(flock));
        Assert.DoesNotContain(others, node => thief.Machine.State.Gate.Ring.Find(node.Machine.State.Gate.Ring.Active!.Id) is not null);
    }

    public static string Describe(TestFlock flock) => DiscoveryStories.Describe(flock) + string.Concat(flock.Living.Select(node =>
        $"\n{node.Self.Name} {node.Machine.Fence} keys {node.Machine.Keys.Generation} next {node.Machine.Keys.Next} {node.Machine.Keys.Refused} current {node.Machine.State.Admission.IsCurrent}"));
}
