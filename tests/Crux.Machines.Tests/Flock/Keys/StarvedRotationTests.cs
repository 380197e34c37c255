using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>Whoever is to be left out of the next keys floods the members, so that they don't come to take them.</summary>
public sealed class StarvedRotationTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    /// <summary>A node that was revoked is a member until the next keys are in use. It sent grants that don't open, and the members had no time left for good ones.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public void Who_is_revoked_can_t_hold_up_the_keys_that_leave_it_out(ulong seed)
    {
        var flock = SealedFlock.Of(5, seed);
        var leader = SealedFlock.LeaderOf(flock);
        var thief = SealedFlock.MemberOf(flock);
        var others = flock.Living.Where(node => node != thief).ToList();
        var writer = new WireWriter(new byte[1300]);
        writer.Byte((byte)MessageKind.KeyGrant);
        writer.Byte(0);
        writer.Byte(0);
        new KeyNotice(5, 5, 1, 0, new GenerationId(5, 5, 1, new Id128(0x1234UL << 48, 0)), default).Signed(flock.Signers.For(0xbad)).Write(ref writer);
        writer.Next(Generation.SecretBytes + sizeof(long) + INodeSealer.OverheadBytes).Fill(7);
        SealedFlock.Place(flock, leader, OrderKind.Revoke, OrderNodes.Write([thief.Id]));

        Assert.True(IsDoneUnder(flock, others, thief, writer.Written.ToArray(), TimeSpan.FromMilliseconds(1)), SealedFlock.Describe(flock));
    }

    /// <summary>It asked for keys without a proof, and was counted before it was looked at.</summary>
    [Fact]
    public void Who_has_the_flock_file_can_t_hold_up_the_secret_that_replaces_it()
    {
        var flock = SealedFlock.Of(5, 3);
        var leader = SealedFlock.LeaderOf(flock);
        SealedFlock.Place(flock, leader, OrderKind.Admission, 1);
        flock.Run(TimeSpan.FromSeconds(5));
        var members = flock.Living.ToList();
        var thief = flock.Start(50);
        flock.Run(TimeSpan.FromSeconds(5));
        SealedFlock.Place(flock, leader, OrderKind.ReplaceSecret, leader.Machine.OfferSecret(flock.Now, [.. Enumerable.Repeat((byte)99, 32)])!.Payload.ToArray());

        Assert.True(IsDoneUnder(flock, members, thief, [(byte)MessageKind.KeyWant, 0, 0, 0], TimeSpan.FromMicroseconds(200)), SealedFlock.Describe(flock));
    }

    // Each of them gets the payload once a period.
    private static bool IsDoneUnder(TestFlock flock, List<TestNode> members, TestNode thief, byte[] payload, TimeSpan period)
    {
        var (from, frame) = (flock.Now, new byte[IConfab.MaxDatagramBytes]);
        while (!members.TrueForAll(node => node.Machine.Keys.Generation >= 2))
        {
            if (flock.Now - from > Limit)
                return false;
            foreach (var node in members)
            {
                var size = thief.Machine.State.Gate.Seal(flock.Now, node.Address, node.Machine.Life.Salt, payload, frame);
                flock.Inject(node.Address, thief.Address, frame[..size]);
            }
            flock.Run(period);
        }
        return true;
    }
}
