using Crux.Machines.Flock.Authority;

namespace Crux.Machines.Tests.Flock.Authority;

/// <summary>A flock is to go into one that it never meets, as after a typing error: it mixes with nobody else, and can be what it was.</summary>
public sealed class ReleaseStories
{
    private static readonly NodeId Stolen = new(6, 6);
    private static readonly TimeSpan LongEnoughToMeet = TimeSpan.FromMinutes(2);

    private readonly TestFlock _flock = SealedFlock.Of(3, 1);
    private readonly TestNode[] _released;
    private readonly Id128 _uuid;

    public ReleaseStories()
    {
        (_released, _uuid) = ([.. _flock.Nodes], _flock.Nodes[0].Machine.Sealing.Uuid);
        SealedFlock.Place(_flock, _released[0], OrderKind.Revoke, OrderNodes.Write([Stolen]));
        _flock.Run(TimeSpan.FromSeconds(5));
        SealedFlock.Place(_flock, _released[0], OrderKind.Absorb, [.. new byte[15], 9]);
        _flock.Run(TimeSpan.FromSeconds(5));
    }

    /// <summary>Any order to seal that was newer counted for taking the release back.</summary>
    [Fact]
    public void A_flock_that_was_sealed_elsewhere_since_does_not_take_it_over()
    {
        var others = StartApart(2);
        SealedFlock.Place(_flock, others[0], OrderKind.Seal, new SealTerms(2, false).ToPayload());
        Assert.True(_flock.RunUntil(() => others.All(node => node.Machine.Sealing.Uuid != 0), SealedFlock.Patience));
        Connect(others);
        Assert.All(_released, node => Assert.Equal(((Id128)0, 3), (node.Machine.Sealing.Uuid, node.Alive)));
    }

    /// <summary>It got the keys, and could take none of the orders: no rules, and no revocation.</summary>
    [Fact]
    public void A_newcomer_stays_outside_until_it_is_sealed_anew()
    {
        var newcomer = _flock.Start(60);
        _flock.Run(LongEnoughToMeet);
        Assert.Equal(1, newcomer.Alive);
        AssertIsWhatItWasOnceSealed();
    }

    /// <summary>It went on as their lineage, and forgot whom to trust as it was sealed.</summary>
    [Fact]
    public void More_unsealed_nodes_than_it_has_do_not_make_another_flock_of_it()
    {
        Connect(StartApart(9));
        AssertIsWhatItWasOnceSealed();
    }

    [Fact]
    public void Its_own_nodes_find_each_other_after_a_power_cut()
    {
        SealedFlock.CutPower(_flock);
        var newcomer = _flock.Start(60);
        Assert.True(_flock.RunUntil(() => _flock.IsAtOne([.. _flock.Living.Except([newcomer])]), SealedFlock.Patience), SealedFlock.Describe(_flock));
        AssertIsWhatItWasOnceSealed();
    }

    private TestNode[] StartApart(int count)
    {
        var others = _flock.Start(Enumerable.Range(30, count));
        Array.ForEach(others, node => node.Island = 1);
        Assert.True(_flock.RunUntil(() => _flock.IsAtOne(others) && others.All(node => node.Machine.Keys.Generation > 0), SealedFlock.Patience));
        return others;
    }

    private void Connect(TestNode[] others)
    {
        Array.ForEach(others, node => node.Island = 0);
        _flock.Run(LongEnoughToMeet);
    }

    private void AssertIsWhatItWasOnceSealed()
    {
        SealedFlock.Place(_flock, _flock.Living.First(), OrderKind.Seal, new SealTerms(3, false).ToPayload());
        Assert.True(
            _flock.RunUntil(() => _flock.IsAtOne() && _flock.Living.All(node => node.Machine.Sealing.Uuid == _uuid && node.Machine.State.Admission.IsRevoked(Stolen)), SealedFlock.Patience),
            SealedFlock.Describe(_flock));
    }
}
