using Crux.Machines.Flock.Authority;

namespace Crux.Operations;

/// <summary>
/// Looks at what a command's orders rest on, before any leaves this machine. They hold on every member, and the one node that was asked may be a
/// thief's (ADR 0076).
/// </summary>
/// <remarks>Every check throws a <see cref="Failure"/> for a <see cref="Doubt"/> that is not believed.</remarks>
/// <param name="claimed">What the node said, once for the whole command: asked twice, it could prove one thing and have another signed.</param>
/// <param name="known">What the key has seen before.</param>
/// <param name="ownKey">Stands for the key that signs.</param>
/// <param name="believed">The ids of <c>--believe</c>.</param>
public sealed class OrderScrutiny(ClaimedAuthority claimed, KnownFlocks known, Id128 ownKey, IReadOnlyList<string> believed)
{
    /// <summary>How far a sequence may be ahead of this clock unproved, as that of a seal is. For so long an order that the node holds back goes before later ones.</summary>
    private static readonly TimeSpan ClockSlack = TimeSpan.FromMinutes(1);

    /// <summary>And how far by a further operator's order: this machine may think that it is 1970.</summary>
    private static readonly TimeSpan WorstClock = TimeSpan.FromDays(100 * 365);

    private const string CompareRoot = "Compare that with 'crux operator list' on a node that you trust.";

    private readonly KnownFlock _seen = known.Find(claimed.Flock, claimed.Root.ToString());

    public ClaimedAuthority Claimed => claimed;

    /// <summary>Whether the key has met another root key than the node names.</summary>
    public bool IsRootDisputed => known.Disputes(claimed.Flock, _seen.Root);

    /// <summary>Why what was ordered is not remembered, and what that means; empty where it is.</summary>
    public string Unkept { get; private set; } = "";

    private ulong RosterSequence => claimed.RosterOrder?.Sequence ?? 0;

    /// <summary>The root key for a new flock file. Machines obey it for good, so it is not enough that the first node named the same.</summary>
    public ReadOnlyMemory<byte> ProveRoot()
    {
        CheckRoot();
        if (claimed.Root != ownKey)
            new Doubt($"new machines would obey the root key {claimed.Root}, which only this node reports. {CompareRoot}", claimed.Root).Raise(believed);
        return claimed.Reply.OperatorKey.Memory;
    }

    /// <summary>Checks an order that is signed and not sent.</summary>
    /// <param name="order">The order.</param>
    /// <param name="rulesBefore">Of a change of rules, the order of those from which it was made; null where there were none.</param>
    public void Check(OperatorOrder order, OperatorOrder? rulesBefore)
    {
        CheckRoot();
        CheckSequence();
        if (order.Kind == OrderKind.Uphold || rulesBefore is { SignerKey.IsEmpty: false } || (order.Kind == OrderKind.Operators && !Yields(order, RosterSequence, _seen.RosterSequence)))
            CheckAge("operators", RosterSequence, _seen.RosterSequence);
        if (rulesBefore is not null && !claimed.Stands(rulesBefore))
        {
            new Doubt($"the node's rules come from order {rulesBefore.Sequence}, which no current operator of this flock has signed, and this change would apply them all to every member. "
                + "A removed operator signed them, or they are forged. Read them with 'crux trust rules', here and on another member.", rulesBefore.Digest).Raise(believed);
        }
        var rulesSequence = rulesBefore?.Sequence ?? 0;
        if (order.Kind == OrderKind.Rules && !Yields(order, rulesSequence, _seen.RulesSequence))
            CheckAge("rules", rulesSequence, _seen.RulesSequence);
    }

    /// <summary>The node has taken an order.</summary>
    public void Remember(OperatorOrder order)
    {
        ulong Newest(OrderKind kind) => order.Kind == kind ? order.Sequence : claimed.Standing.FirstOrDefault(it => it.Kind == kind)?.Sequence ?? 0;
        try
        {
            known.Learn(claimed.Flock, new(_seen.Root, Newest(OrderKind.Operators), Newest(OrderKind.Rules)));
        }
        catch (Failure unkept)
        {
            Unkept = $"{unkept.Message} Without it crux can't detect a node that shows outdated operators or rules. Put a link to the key in a writable folder, and use that path.";
        }
    }

    // So is a change beyond a cut numbered: it undoes nothing that it does not know of (ADR 0056).
    private static bool Yields(OperatorOrder order, ulong shown, ulong seen) => order.Sequence == shown + 1 && order.Sequence < seen;

    private void CheckRoot()
    {
        if (IsRootDisputed)
            new Doubt($"the node names the root key {claimed.Root}, but another one is on record for this key ({known.Path}). {CompareRoot}", claimed.Root).Raise(believed);
    }

    private void CheckSequence()
    {
        var highest = Math.Max(claimed.Reply.HighestSequence, Math.Max(claimed.Reply.RosterSequence, claimed.Reply.RulesSequence));
        var sure = Math.Max((ulong)Math.Max(0, (DateTimeOffset.UtcNow + ClockSlack).ToUnixTimeMilliseconds()), claimed.RootSequence);
        if (highest <= sure)
            return;
        // The thief of a node may have an operator's key too, or a former one's.
        if (highest - sure <= WorstClock.TotalMilliseconds && RosterSequence >= _seen.RosterSequence && claimed.Standing.FirstOrDefault()?.Sequence >= highest)
            return;
        new Doubt($"the node asks for an order number above {highest}, which is ahead of this machine's clock, and shows no order that justifies it. Such an order would override later ones. "
            + "Check the clock, and whether another member asks for the same.").Raise(believed);
    }

    private void CheckAge(string what, ulong shown, ulong seen)
    {
        if (shown >= seen)
            return;
        new Doubt($"the node has {(shown == 0 ? $"no {what}" : $"the {what} of order {shown}")}, and this key has seen those of order {seen}, which would be undone. "
            + "The node is behind, has lost them, or is compromised. Run the command again in a moment, or on another member.").Raise(believed);
    }
}
