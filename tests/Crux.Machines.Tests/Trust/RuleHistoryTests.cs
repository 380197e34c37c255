using System.Security.Cryptography;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;
using Crux.Machines.Trust;

namespace Crux.Machines.Tests.Trust;

public sealed class RuleHistoryTests : IDisposable
{
    private readonly P256NodeSigner _root = new(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    private FlockAuthority Flock => new("hall", "mill", 7, 0, _root.PublicKey);

    [Fact]
    public void What_the_newest_rules_were_not_made_from_is_overruled_however_long_its_branch()
    {
        var common = Change(10, RuleSet.Empty, "web");
        var lost = Change(11, common.Set, "batch");
        var lostToo = Change(12, lost.Set, "probe");
        var newest = Change(300, common.Set, "shop");
        Assert.Empty(RuleHistory.FindOverruled([common.Order, lost.Order, lostToo.Order]));
        Assert.Equal([lostToo.Order, lost.Order], RuleHistory.FindOverruled([common.Order, newest.Order, lost.Order, lostToo.Order]));
    }

    [Fact]
    public void The_same_change_on_both_sides_is_not_lost()
    {
        Assert.Empty(RuleHistory.FindOverruled([Change(1, RuleSet.Empty, "web").Order, Change(300, RuleSet.Empty, "web").Order]));
    }

    [Fact]
    public void Of_what_lies_before_a_gap_in_the_record_or_in_another_flock_nothing_is_said()
    {
        var first = Change(10, RuleSet.Empty, "web");
        var missed = Change(20, first.Set, "batch");
        var elsewhere = Change(15, missed.Set, "probe", flock: Flock with { Lineage = 8 });
        Assert.Empty(RuleHistory.FindOverruled([first.Order, elsewhere.Order, Change(30, missed.Set, "shop").Order]));
    }

    public void Dispose() => _root.Dispose();

    private (OperatorOrder Order, RuleSet Set) Change(ulong sequence, RuleSet before, string caller, FlockAuthority? flock = null)
    {
        RuleChange[] changes = [RuleChange.Add(new(TrustEffect.Allow, new("mill", caller), new("mill", "galumph2"), []))];
        var after = before.With(changes, out _)!;
        return (OperatorOrder.Sign(OrderKind.Rules, flock ?? Flock, sequence, sequence, RuleOrder.Write(before, after, changes), _root), after);
    }
}
