using Crux.Machines.Flock;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Events;
using Crux.Machines.Flock.Membership;
using Crux.Machines.Flock.Scan;

namespace Crux.Machines.Tests.Flock.Scan;

/// <summary>A welcome is lost between a flock with keys and a newcomer without: only one of them holds the other, and neither can read it.</summary>
public sealed class HalfHandshakeStories
{
    private const int Late = 200;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    // Nobody looks anywhere else, so nothing is mended by chance.
    private static readonly FlockOptions OneContact = new() { Contacts = [TestFlock.AddressOf(1)] };

    [Fact]
    public void A_newcomer_that_all_hold_and_that_holds_nobody_greets_those_who_watch_it_and_is_not_evicted()
    {
        var flock = SealedFlock.InService(10, 1, OneContact);
        var (contact, late) = (flock.Nodes[0], flock.Start(Late));
        flock.Filter = (from, to, _) => from != contact || to != late.Address || !contact.Machine.Holds(late.Address);
        flock.Run(2 * Second);
        flock.Filter = null;
        Assert.Equal(1u, late.Machine.Keys.Generation);
        Assert.True(flock.RunUntil(flock.IsAtOne, 5 * Second), SealedFlock.Describe(flock));
        Assert.DoesNotContain(flock.Nodes.SelectMany(node => node.Events), entry => entry.News is MemberLeft);
    }

    [Fact]
    public void A_member_that_a_newcomer_holds_greets_it_and_is_not_taken_for_dead()
    {
        var flock = SealedFlock.InService(10, 2, OneContact);
        var late = flock.Start(Late);
        flock.Filter = (from, _, bytes) => from != late || PlainFrame.KindOf(bytes) != MessageKind.Hello;
        late.Machine.State.View.Put(flock.Nodes[3].Machine.State.Me.Record, flock.Now);
        Assert.True(flock.RunUntil(() => late.Machine.Keys.Generation == 1, 2 * Second));
        Assert.True(flock.RunUntil(flock.IsAtOne, 5 * Second), SealedFlock.Describe(flock));
        Assert.DoesNotContain(late.Events, entry => entry.News is MemberLeft);
    }

    [Theory]
    [InlineData(false, 0, Introductions.UnreadBurst)]
    [InlineData(false, Introductions.MaxLonely, 0)]
    [InlineData(true, 0, 0)]
    public void Frames_under_keys_of_nobody_get_a_few_hellos_of_a_lonely_newcomer_and_none_of_others(bool hasKeys, int fellows, int hellos)
    {
        var flock = SealedFlock.InService(3, 3, OneContact);
        var frame = Array.Empty<byte>();
        flock.Sniffer = (from, _, bytes) => frame = from == flock.Nodes[1] && PlainFrame.KindOf(bytes) == MessageKind.Beat ? bytes : frame;
        flock.Run(Second);
        var victim = hasKeys ? flock.Nodes[2] : flock.Start(Late);
        victim.Island = 1;
        for (var host = 50; host < 50 + fellows; host++)
            victim.Machine.State.View.Put(new MemberRecord(TestFlock.AddressOf(host), 1, RecordStatus.Alive, (ulong)host), flock.Now);
        var answers = 0;
        flock.Sniffer = (from, to, _) => answers += from == victim && TestFlock.HostOf(to) >= 100 ? 1 : 0;
        // Its generation, and its sender's salt.
        (frame[4], frame[6]) = ((byte)~frame[4], (byte)~frame[6]);
        for (var host = 100; host < Late; host++)
            flock.Inject(victim.Address, TestFlock.AddressOf(host), frame);
        flock.Run(Second);
        Assert.Equal(Late - 100, victim.Machine.Counters.Rejected(RejectReason.UnknownKey));
        Assert.Equal(hellos, answers);
    }
}
