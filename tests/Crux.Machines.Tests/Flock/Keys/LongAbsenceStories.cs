using Crux.Machines.Flock.Authority;

namespace Crux.Machines.Tests.Flock.Keys;

[Trait("Length", "Long")]
public sealed class LongAbsenceStories
{
    /// <summary>It can't read the others, so it can't hear who leads; and it never met whoever signed their keys.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public void Who_was_beyond_a_split_while_all_others_were_replaced_is_a_member_again(ulong seed)
    {
        var flock = SealedFlock.Of(4, seed);
        var apart = SealedFlock.MemberOf(flock);
        var former = flock.Living.Where(node => node != apart).ToList();
        apart.Island = 1;
        flock.Run(TimeSpan.FromSeconds(30));
        flock.Start(Enumerable.Range(20, 60));
        flock.Run(TimeSpan.FromSeconds(60));
        foreach (var node in former)
        {
            flock.Stop(node);
            flock.Run(TimeSpan.FromSeconds(30));
        }
        var others = flock.Living.Where(node => node != apart).ToList();
        SealedFlock.Place(flock, others[0], OrderKind.RotateKeys);
        Assert.True(flock.RunUntil(() => others.TrueForAll(node => node.Machine.Keys is { Generation: > 1, Next: 0 }), SealedFlock.Patience), SealedFlock.Describe(flock));
        flock.Run(TimeSpan.FromMinutes(3));

        apart.Island = 0;
        Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromMinutes(3)), SealedFlock.Describe(flock));
    }
}
