using System.Security.Cryptography;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;
using Crux.Machines.Trust;

namespace Crux.Machines.Tests.Trust;

public sealed class TrustStories : IDisposable
{
    private readonly P256NodeSigner _operator = new(ECDsa.Create(ECCurve.NamedCurves.nistP256));
    private readonly TrustOutbox _outbox = new();
    private ulong _sequence;

    private FlockAuthority Flock => new("hall", "mill", 7, 0, _operator.PublicKey);

    [Fact]
    public void An_order_that_says_what_was_changed_needs_nobody_else()
    {
        var machine = new TrustMachine(null, _operator, 1);
        var first = RuleTests.Set("allow web galumph2");

        machine.Learn(default, Order(RuleSet.Empty, first, RuleChange.Add(first.Rules[0])), _outbox);

        Assert.Equal(first.Rules, _outbox.Adopted!.Rules.Rules);
        Assert.Null(machine.Wanted);
        Assert.Equal(Instant.Never, machine.NextDeadline);
    }

    [Fact]
    public void A_set_that_the_changes_do_not_lead_to_is_fetched_and_the_old_one_holds_until_then()
    {
        var machine = new TrustMachine(null, _operator, 2);
        var (first, second) = (RuleTests.Set("allow web galumph2"), RuleTests.Set("allow batch galumph2", "allow web galumph2"));
        var order = Order(first, second, RuleChange.Add(second.Rules[0]));
        machine.Learn(default, order, _outbox);
        Assert.Equal((null, order), (_outbox.Adopted, machine.Wanted));

        var asked = AskedAt(machine, default);
        // One has nothing yet, one lies, one has it.
        Assert.True(machine.Answer(asked, [], Flock, _outbox));
        asked = AskedAt(machine, asked);
        using var thief = new P256NodeSigner(ECDsa.Create(ECCurve.NamedCurves.nistP256));
        Assert.False(machine.Answer(asked, Signed(Order(first, second, thief)), Flock, _outbox));
        asked = AskedAt(machine, asked);
        Assert.True(machine.Answer(asked, SignedRules.Join(order, second)!.ToBytes(), Flock, _outbox));

        Assert.Equal(second.Rules, _outbox.Adopted!.Rules.Rules);
        Assert.Equal((null, Instant.Never), (machine.Wanted, machine.NextDeadline));

        byte[] Signed(OperatorOrder forged) => SignedRules.Join(forged, second)!.ToBytes();
    }

    [Fact]
    public void The_later_order_counts_whichever_comes_first()
    {
        var (one, other) = (RuleTests.Set("allow web galumph2"), RuleTests.Set("allow batch galumph2"));
        var orders = new[] { Order(RuleSet.Empty, one, RuleChange.Add(one.Rules[0])), Order(RuleSet.Empty, other, RuleChange.Add(other.Rules[0])) };
        foreach (var turn in new[] { orders, [orders[1], orders[0]] })
        {
            var machine = new TrustMachine(null, _operator, 3);
            foreach (var order in turn)
                machine.Learn(default, order, _outbox);
            if (machine.Wanted is not null)
                machine.Answer(AskedAt(machine, default), SignedRules.Join(orders[1], other)!.ToBytes(), Flock, _outbox);
            Assert.Equal(other.Rules, machine.Current!.Rules.Rules);
        }
    }

    [Fact]
    public void An_answer_of_another_flock_is_none()
    {
        var machine = new TrustMachine(null, _operator, 4);
        var (first, second) = (RuleTests.Set("allow web galumph2"), RuleTests.Set("allow batch galumph2"));
        var order = Order(first, second, RuleChange.Add(second.Rules[0]));
        machine.Learn(default, order, _outbox);

        Assert.False(machine.Answer(AskedAt(machine, default), SignedRules.Join(order, second)!.ToBytes(), Flock with { Lineage = 8 }, _outbox));
        Assert.Null(machine.Current);
    }

    /// <summary>It went on by the rules of the flock that it came from, where the new one had none.</summary>
    [Fact]
    public void A_node_that_is_taken_into_another_flock_leaves_its_rules_behind()
    {
        var machine = new TrustMachine(null, _operator, 8);
        var (first, second) = (RuleTests.Set("allow web galumph2"), RuleTests.Set("allow batch galumph2"));
        machine.Learn(default, Order(RuleSet.Empty, first, RuleChange.Add(first.Rules[0])), _outbox);
        machine.Learn(default, Order(second, RuleTests.Set("allow report galumph2"), RuleChange.Add(second.Rules[0])), _outbox);
        machine.Enter(Flock.Lineage);
        Assert.Equal(first.Rules, machine.Current!.Rules.Rules);
        Assert.NotNull(machine.Wanted);

        machine.Enter(Flock.Lineage with { Low = Flock.Lineage.Low + 1 });

        Assert.Equal((null, null, Instant.Never), (machine.Current, machine.Wanted, machine.NextDeadline));
    }

    [Fact]
    public void Where_nobody_is_there_to_ask_it_waits_and_asks_who_comes()
    {
        var machine = new TrustMachine(null, _operator, 5);
        var (first, second) = (RuleTests.Set("allow web galumph2"), RuleTests.Set("allow batch galumph2"));
        machine.Learn(default, Order(first, second, RuleChange.Add(second.Rules[0])), _outbox);

        machine.Tick(machine.NextDeadline, [], isWhole: true, _outbox);
        Assert.Null(_outbox.Ask);
        AskedAt(machine, default);
    }

    [Fact]
    public void What_was_handed_in_here_outlives_another_change_that_came_before_its_order()
    {
        var machine = new TrustMachine(null, _operator, 6);
        var (elsewhere, here) = (RuleTests.Set("allow web galumph2"), RuleTests.Set("allow batch galumph2"));
        var orders = new[] { Order(RuleSet.Empty, elsewhere, RuleChange.Add(elsewhere.Rules[0])), Order(RuleSet.Empty, here, RuleChange.Add(here.Rules[0])) };

        Assert.Null(machine.Offer(default, SignedRules.Join(orders[1], here)!, OperatorRoster.Empty));
        foreach (var order in orders)
            machine.Learn(default, order, _outbox);

        Assert.Equal((here, null), (machine.Current!.Rules, machine.Wanted));
    }

    [Fact]
    public void The_root_key_and_no_other_goes_over_rules_that_nobody_has_had_for_a_minute()
    {
        var machine = new TrustMachine(null, _operator, 7);
        var (lost, last, next) = (RuleTests.Set("allow web galumph2"), RuleTests.Set("allow batch galumph2", "allow web galumph2"), RuleTests.Set("allow report galumph2"));
        machine.Learn(default, Order(lost, last, RuleChange.Add(last.Rules[0])), _outbox);
        using var alice = new P256NodeSigner(ECDsa.Create(ECCurve.NamedCurves.nistP256));
        var roster = OperatorRoster.Empty.With(new("alice", OperatorRoster.KeyOf(alice.PublicKey.Span), OperatorRole.Trust), out _)!;
        var ofRoot = SignedRules.Join(Order(RuleSet.Empty, next, RuleChange.Add(next.Rules[0])), next)!;
        // For as long as there was no leader, somebody beyond a partition may have had them.
        var led = default(Instant) + TrustMachine.LostAfter;
        machine.Tick(led, [], isWhole: false, _outbox);
        var minute = led + TrustMachine.LostAfter;
        // Nor does it say anything that nobody answers, as behind a firewall.
        Repeat(machine, machine.Unanswered);
        Assert.Contains("newer rules", machine.Offer(minute, ofRoot, roster), StringComparison.Ordinal);
        Repeat(machine, now => machine.Answer(now, [], Flock, _outbox));

        Assert.Contains("newer rules", machine.Offer(minute - TimeSpan.FromTicks(1), ofRoot, roster), StringComparison.Ordinal);
        Assert.Contains("newer rules", machine.Offer(minute, SignedRules.Join(Order(RuleSet.Empty, next, alice), next)!, roster), StringComparison.Ordinal);
        Assert.Null(machine.Offer(minute, ofRoot, roster));
        machine.Learn(minute, ofRoot.Order, _outbox);

        Assert.Equal((next, null), (machine.Current!.Rules, machine.Wanted));
    }

    /// <summary>One rule took the place of all that the flock had.</summary>
    [Fact]
    public void A_node_that_has_no_rules_does_not_go_over_those_of_others()
    {
        var machine = new TrustMachine(null, _operator, 9);
        var (held, lost, next) = (RuleTests.Set("deny web galumph2"), RuleTests.Set("allow batch galumph2", "deny web galumph2"), RuleTests.Set("allow report galumph2"));
        var older = SignedRules.Join(Order(RuleSet.Empty, held, RuleChange.Add(held.Rules[0])), held)!;
        machine.Learn(default, Order(held, lost, RuleChange.Add(lost.Rules[0])), _outbox);
        Repeat(machine, now => machine.Answer(now, older.ToBytes(), Flock, _outbox));

        var ofRoot = SignedRules.Join(Order(RuleSet.Empty, next, RuleChange.Add(next.Rules[0])), next)!;
        Assert.Contains("give the command on one of those", machine.Offer(default(Instant) + (2 * TrustMachine.LostAfter), ofRoot, OperatorRoster.Empty), StringComparison.Ordinal);
    }

    /// <summary>It was off while a denial was added, and going over the lost set took that denial from all.</summary>
    [Theory, InlineData(true), InlineData(false)]
    public void A_node_goes_over_lost_rules_only_where_it_has_what_others_have(bool isBehind)
    {
        var (first, second) = (RuleTests.Set("allow web galumph2"), RuleTests.Set("deny web galumph2"));
        var (lost, next) = (RuleTests.Set("allow batch galumph2"), RuleTests.Set("allow report galumph2"));
        var (old, held) = (OfRoot(RuleSet.Empty, first), OfRoot(first, second));
        var machine = new TrustMachine(isBehind ? old : held, _operator, 9);
        machine.Learn(default, OfRoot(second, lost).Order, _outbox);
        Repeat(machine, now => machine.Answer(now, held.ToBytes(), Flock with { HighestSequence = _sequence }, _outbox));

        var ofRoot = OfRoot(machine.Current!.Rules, next);
        Assert.Equal(isBehind, machine.Offer(default(Instant) + (2 * TrustMachine.LostAfter), ofRoot, OperatorRoster.Empty) is not null);

        for (var answers = 0; answers < TrustMachine.GoneAfterAnswers; answers++)
            machine.Answer(default, old.ToBytes(), Flock with { HighestSequence = _sequence }, _outbox);
        Assert.Null(machine.Offer(default(Instant) + (2 * TrustMachine.LostAfter), ofRoot, OperatorRoster.Empty));

        SignedRules OfRoot(RuleSet before, RuleSet after) => SignedRules.Join(Order(before, after, RuleChange.Add(after.Rules[0])), after)!;
    }

    /// <summary>Its first order made the first rules again, and its services answered by those.</summary>
    [Fact]
    public void A_node_that_has_lost_its_rules_does_not_go_by_those_of_long_ago()
    {
        var (first, second) = (RuleTests.Set("allow web galumph2"), RuleTests.Set("deny web galumph2"));
        OperatorOrder[] orders = [Order(RuleSet.Empty, first, RuleChange.Add(first.Rules[0])), Order(first, second, _operator)];
        var (lost, behind) = (new TrustMachine(null, _operator, 10), new TrustMachine(SignedRules.Join(orders[0], first), _operator, 11));

        lost.Recall(default, orders, _outbox);
        behind.Recall(default, orders, _outbox);

        Assert.Equal((null, null, orders[1]), (lost.Current, _outbox.Adopted, lost.Wanted));
        Assert.Equal((first, orders[1]), (behind.Current?.Rules, behind.Wanted));
    }

    public void Dispose() => _operator.Dispose();

    private void Repeat(TrustMachine machine, Action<Instant> answer)
    {
        for (var i = 0; i < TrustMachine.LostAfterAnswers; i++)
            answer(AskedAt(machine, default));
    }

    private Instant AskedAt(TrustMachine machine, Instant now)
    {
        _outbox.Clear();
        now = Instant.Max(now, machine.NextDeadline);
        machine.Tick(now, [new NodeId(1, 1), new NodeId(2, 2)], isWhole: true, _outbox);
        Assert.NotNull(_outbox.Ask);
        _outbox.Clear();
        return now;
    }

    private OperatorOrder Order(RuleSet before, RuleSet after, RuleChange change) =>
        OperatorOrder.Sign(OrderKind.Rules, Flock, ++_sequence, _sequence, RuleOrder.Write(before, after, [change]), _operator);

    private OperatorOrder Order(RuleSet before, RuleSet after, P256NodeSigner signer) =>
        OperatorOrder.Sign(OrderKind.Rules, Flock, 99, 99, RuleOrder.Write(before, after, []), signer);
}
