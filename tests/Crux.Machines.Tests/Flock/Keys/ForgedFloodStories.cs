using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>A stranger needs no key for these: tag and salt are in the clear, in every hello that the sweep brings to its address.</summary>
public sealed class ForgedFloodStories
{
    private const int PerSecond = 50_000;

    /// <summary>With a neighbour's salt it used up the keys for a new epoch, with salts by chance those for members that had not spoken lately.</summary>
    [Theory, InlineData(true), InlineData(false)]
    public void No_frame_of_a_member_goes_unread_for_forged_ones(bool knowsSalt)
    {
        var flock = SealedFlock.Of(knowsSalt ? 5 : 80, seed: 1);
        var victim = SealedFlock.MemberOf(flock);
        var (gate, neighbour) = (victim.Machine.State.Gate, default(FrameHeader));
        flock.Sniffer = (_, to, bytes) => neighbour = to == victim.Address ? FrameHeader.Read(bytes) : neighbour;
        flock.Run(3 * Epochs.Length);
        flock.Run(gate.Ring.Active!.Time.NextAt(flock.Now + TimeSpan.FromSeconds(2)) - flock.Now - TimeSpan.FromSeconds(1));
        flock.Sniffer = null;

        var (random, frame, before) = (new SeededRandom(1), new byte[100], victim.Machine.Counters.RejectedTotal);
        const int Forged = 6 * PerSecond;
        for (var i = 0; i < Forged; i++)
        {
            // News makes members speak to it that seldom do.
            if (i == PerSecond)
                SealedFlock.MemberOf(flock, victim).IsDead = true;
            (neighbour with { Form = FrameHeader.UnboundForm, Generation = 0, Salt = knowsSalt ? neighbour.Salt : random.NextUInt64() }).Write(frame);
            flock.Inject(victim.Address, TestFlock.AddressOf(200), frame);
            flock.Run(TimeSpan.FromSeconds(1) / PerSecond);
        }

        Assert.Equal(Forged, victim.Machine.Counters.RejectedTotal - before);
        Assert.True(flock.IsAtOneInNumber(), SealedFlock.Describe(flock));
    }

    [Fact]
    public void A_newcomer_joins_a_node_that_gets_forged_frames_from_many_ports()
    {
        var flock = SealedFlock.InService(1, seed: 1);
        var victim = flock.Nodes[0];
        var header = FrameHeader.Read(victim.Machine.HelloAside(flock.Now, victim.Address, new())) with { Form = FrameHeader.UnboundForm };
        var (random, frame) = (new SeededRandom(1), new byte[100]);

        for (var i = 0; i < 4 * PerSecond; i++)
        {
            if (i == PerSecond)
                flock.Start(2);
            (header with { Salt = random.NextUInt64() }).Write(frame);
            flock.Inject(victim.Address, TestFlock.AddressOf(200).WithPort((ushort)(1 + (i % 1_000))), frame);
            flock.Run(TimeSpan.FromSeconds(1) / PerSecond);
        }

        Assert.True(flock.IsAtOne() && SealedFlock.HaveKeys(flock, 1), SealedFlock.Describe(flock));
    }

    /// <summary>No window judges a hello from elsewhere, and each copy took one of the challenges that newcomers and the evicted need.</summary>
    [Fact]
    public void A_hello_that_is_told_again_and_again_from_many_ports_leaves_challenges_for_others()
    {
        var (flock, stranger, hello) = (new TestFlock(2), TestFlock.AddressOf(200), default(byte[]));
        var (victim, neighbour) = (flock.Start(1), flock.Start(2));
        flock.Sniffer = (from, to, bytes) => hello = from == neighbour && to == stranger ? bytes : hello;
        Assert.True(flock.RunUntil(() => hello is not null && flock.IsAtOne(), SealedFlock.Patience));
        var challenges = 0;
        flock.Sniffer = (from, to, _) => challenges += from == victim && to.Port != stranger.Port ? 1 : 0;

        for (var i = 0; i < PerSecond; i++)
        {
            flock.Inject(victim.Address, stranger.WithPort((ushort)(1 + (i % 1_000))), hello!);
            flock.Run(TimeSpan.FromSeconds(1) / PerSecond);
        }

        Assert.InRange(challenges, 1, 32);
    }
}
