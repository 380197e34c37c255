using Crux.Machines.Flock;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock;

/// <summary>One more machine comes to a small flock that has long had its keys.</summary>
[Trait("Length", "Long")]
public sealed class HeraldStories
{
    private const int Members = 40, Late = 200;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>In this time each member sent twelve rumours, four comparisons, two questions for blobs and nine probes.</summary>
    [Fact]
    public void All_know_a_newcomer_by_name_at_once_and_hardly_anybody_passes_it_on_compares_asks_or_looks_for_more()
    {
        var flock = SealedFlock.InService(Members, 1);
        var sent = new List<MessageKind>();
        var late = flock.Start(Late);
        flock.Sniffer = (from, _, bytes) => sent.AddRange(from == late ? [] : [PlainFrame.KindOf(bytes)]);
        Assert.True(flock.RunUntil(() => KnowEachOther(flock), TimeSpan.FromMilliseconds(100)));
        flock.Run(TimeSpan.FromMilliseconds(350));
        Assert.InRange(sent.Count(kind => kind == MessageKind.Gossip), 0, 3 * Members);
        Assert.InRange(sent.Count(kind => kind == MessageKind.Sync), 0, Members);
        Assert.InRange(sent.Count(kind => kind == MessageKind.WantBlobs), 0, Members / 2);
        Assert.InRange(sent.Count(kind => kind == MessageKind.Hello), 0, 3 * Members);
        Assert.True(flock.RunUntil(flock.IsAtOne, 3 * Second));
    }

    [Fact]
    public void A_newcomer_waits_for_the_key_and_then_asks_two_members_for_the_blobs_of_all()
    {
        var flock = SealedFlock.InService(Members, 2);
        var late = flock.Start(Late);
        flock.Filter = (_, _, bytes) => PlainFrame.KindOf(bytes) != MessageKind.KeyGrant;
        flock.Run(BlobFetch.KeyPatience / 2);
        Assert.Equal(Members + 1, late.Machine.State.View.LiveCount);
        Assert.Equal(0, Count(late, MessageKind.WantBlobs));

        flock.Filter = null;
        Assert.True(flock.RunUntil(() => late.Machine.NamelessCount == 0, Second));
        Assert.InRange(Count(late, MessageKind.WantBlobs), BlobFetch.Holders, 2 * BlobFetch.Holders);
    }

    /// <summary>An elected leader is not always one that has made keys yet.</summary>
    [Fact]
    public void It_does_not_wait_for_ever()
    {
        var flock = SealedFlock.InService(5, 3);
        var late = flock.Start(Late);
        flock.Filter = (_, _, bytes) => PlainFrame.KindOf(bytes) != MessageKind.KeyGrant;
        Assert.True(flock.RunUntil(() => Count(late, MessageKind.WantBlobs) > 0, 2 * BlobFetch.KeyPatience));
    }

    [Fact]
    public void Who_has_not_answered_is_told_again_and_who_has_is_not()
    {
        var flock = SealedFlock.InService(Members, 4);
        var unlucky = flock.Nodes[7];
        var told = new Dictionary<(NetAddress From, NetAddress To), int>();
        // Nothing else may tell it.
        flock.Filter = (from, to, bytes) => PlainFrame.KindOf(bytes) == MessageKind.Arrival
            ? (told[(from.Address, to)] = told.GetValueOrDefault((from.Address, to)) + 1) > 3 || to != unlucky.Address
            : to != unlucky.Address;
        var late = flock.Start(Late);
        flock.Run(Second);
        Assert.Contains(unlucky.View.Members, member => member.Id == late.Id);
        Assert.All(told.Where(pair => pair.Key.To != late.Address), pair => Assert.Equal(pair.Key.To == unlucky.Address ? 4 : 1, pair.Value));
    }

    [Fact]
    public void Where_no_announcement_arrives_the_herald_gives_up_and_the_rumour_does_its_work()
    {
        var flock = SealedFlock.InService(Members, 5);
        flock.Filter = (_, _, bytes) => PlainFrame.KindOf(bytes) != MessageKind.Arrival;
        flock.Start(Late);
        Assert.True(flock.RunUntil(() => KnowEachOther(flock), Second));
        flock.Run(5 * Second);
        Assert.Equal(Herald.Rounds * Members, flock.Nodes.Max(node => Count(node, MessageKind.Arrival)));
    }

    /// <summary>Those who were told pass nothing on, so the others have to find it out.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_member_that_hears_neither_herald_nor_rumour_finds_that_its_view_differs(ulong seed)
    {
        var flock = SealedFlock.InService(Members, seed);
        var missed = flock.Nodes[7];
        var late = flock.Start(Late);
        flock.Filter = (_, to, _) => to != missed.Address;
        flock.Run(Herald.Period * Herald.Rounds);
        Assert.False(missed.Machine.Holds(late.Address));
        flock.Filter = null;
        Assert.True(flock.RunUntil(() => KnowEachOther(flock), 1.5 * Second));
    }

    /// <summary>Those who heard its last boot a moment ago don't take a third's word at once, and it no longer speaks to each for its blob.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_member_that_is_started_again_after_a_second_is_soon_known_anew_to_all(ulong seed)
    {
        var flock = SealedFlock.InService(Members, seed);
        var member = SealedFlock.MemberOf(flock);
        member.IsDead = true;
        flock.Run(Second);
        var again = SealedFlock.StartAgain(flock, member);
        Assert.True(flock.RunUntil(() => flock.Living.All(node => node.Machine.State.View.BlobOf(again.Address)?.Salt == again.Machine.Life.Salt), Census.Grace / 4));
    }

    [Fact]
    public void Of_a_rack_that_comes_at_once_only_the_first_few_are_announced_and_each_once()
    {
        var flock = SealedFlock.InService(10, 6, new FlockOptions { Contacts = [TestFlock.AddressOf(1)] });
        var announced = new List<string>();
        flock.Sniffer = (from, to, bytes) =>
        {
            if (from == flock.Nodes[0] && to == flock.Nodes[1].Address && PlainFrame.KindOf(bytes) == MessageKind.Arrival)
                announced.Add(Convert.ToHexString(bytes.AsSpan(FrameHeader.SizeBytes, RecordCodec.MaxLoneRecordBytes)));
        };
        flock.Start(Enumerable.Range(100, 50));
        Assert.True(flock.RunUntil(() => KnowEachOther(flock), 2 * Second));
        Assert.Equal(Herald.Burst, announced.Count);
        Assert.Distinct(announced);
    }

    [Fact]
    public void A_flock_that_forms_announces_nobody_nor_does_one_whose_members_do_not_all_know_each_other()
    {
        var flock = SealedFlock.InService(12, 7, new FlockOptions { Ranges = [TestFlock.Range], AcquaintedMembers = 10 });
        var late = flock.Start(Late);
        Assert.True(flock.RunUntil(() => flock.Nodes.TrueForAll(node => node.Machine.Holds(late.Address)), Second));
        Assert.Equal(0, flock.Nodes.Sum(node => Count(node, MessageKind.Arrival)));
    }

    /// <summary>Whoever was switched on with it may take minutes to come upon one of so few.</summary>
    [Fact]
    public void In_a_wide_range_an_announcement_has_everybody_look_for_more()
    {
        var flock = SealedFlock.InService(5, 8);
        var before = flock.Nodes.ToDictionary(node => node, node => node.Machine.Counters.Probed);
        flock.Start(Late);
        flock.Run(Second);
        Assert.All(before, pair => Assert.True(pair.Key.Machine.Counters.Probed - pair.Value > 40));
    }

    [Fact]
    public void An_insider_can_announce_neither_a_blob_that_is_not_signed_right_nor_an_end()
    {
        var flock = SealedFlock.InService(5, 9);
        var (victim, other) = (flock.Nodes[1], flock.Nodes[2]);
        var late = flock.Start(Late);
        late.IsDead = true;
        using var insider = new Insider(flock, flock.Nodes[0]);
        insider.UseKeys();
        var forged = late.Machine.State.Blob.Raw.ToArray();
        forged[^1] ^= 1;
        insider.Announce(victim, insider.RecordOf(late, 1), forged);
        insider.Announce(victim, insider.RecordOf(other, 9, RecordStatus.Evicted), other.Machine.State.Blob.Raw);
        flock.Run(TimeSpan.FromMilliseconds(100));
        Assert.Equal(2, victim.Machine.Counters.Rejected(RejectReason.Malformed));
        Assert.DoesNotContain(victim.View.Members, member => member.Id == late.Id);

        insider.Announce(victim, insider.RecordOf(late, 1), late.Machine.State.Blob.Raw);
        flock.Run(TimeSpan.FromMilliseconds(100));
        Assert.Contains(victim.View.Members, member => member.Id == late.Id);
    }

    private static bool KnowEachOther(TestFlock flock) => flock.Living.All(node => node.View.Members.Length == flock.Living.Count());

    private static long Count(TestNode node, MessageKind kind) => node.Machine.Counters.DatagramsOf((int)kind);
}
