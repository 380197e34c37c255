using Crux.Machines.Flock;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Keys;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock.Membership;

public sealed class BlobFetchTests
{
    /// <summary>
    /// In a cold start of ten thousand, one in twenty asked a leader for its key in vain until it asked only every eight seconds: by then
    /// whoever told it of the claim had the key.
    /// </summary>
    [Fact]
    public void Whoever_shows_that_it_has_a_key_is_asked_at_once_however_often_others_were_in_vain()
    {
        var flock = DepartureStories.Settled(5, 1);
        var (node, teller) = (flock.Nodes[0], flock.Nodes[3]);
        var state = node.Machine.State;
        var absent = new MemberRecord(TestFlock.AddressOf(200), 1, RecordStatus.Alive, 77);
        Assert.True(state.View.Put(absent, flock.Now));
        var slot = state.View.Find(absent.Address)!;
        (slot.BlobTries, slot.BlobDue) = (BlobFetch.QuickTries, flock.Now + BlobFetch.MaxRetry);
        state.WantBlob(slot);
        flock.Run(TimeSpan.FromSeconds(1));
        var before = node.Machine.Counters.DatagramsOf((int)MessageKind.WantBlobs);
        Assert.Equal(BlobFetch.QuickTries, slot.BlobTries);

        state.WantBlob(slot, teller.Address);
        flock.Run(TimeSpan.FromSeconds(1));
        Assert.Equal(teller.Address, slot.Informant);
        Assert.True(node.Machine.Counters.DatagramsOf((int)MessageKind.WantBlobs) > before);
    }

    /// <summary>A connection came from a member whose key had long been asked for in vain. It waits for three seconds, and nobody was asked for eight.</summary>
    [Fact]
    public void Whoever_connects_is_asked_for_its_key_at_once_however_often_it_was_in_vain()
    {
        var flock = DepartureStories.Settled(5, 1);
        var node = flock.Nodes[0];
        var state = node.Machine.State;
        var absent = new MemberRecord(TestFlock.AddressOf(200), 1, RecordStatus.Alive, 77);
        Assert.True(state.View.Put(absent, flock.Now));
        var slot = state.View.Find(absent.Address)!;
        (slot.BlobTries, slot.BlobDue) = (BlobFetch.QuickTries + 4, flock.Now + BlobFetch.MaxRetry);
        state.WantBlob(slot);
        flock.Run(TimeSpan.FromSeconds(0.5));
        var before = node.Machine.Counters.DatagramsOf((int)MessageKind.WantBlobs);
        Assert.Equal(1, node.Machine.WantHost(flock.Now, absent.Address, node.Outbox));
        flock.Run(TimeSpan.FromSeconds(0.5));
        Assert.True(node.Machine.Counters.DatagramsOf((int)MessageKind.WantBlobs) > before);
    }

    [Fact]
    public void Who_was_behind_asks_again_as_soon_as_it_has_its_pace_back()
    {
        var flock = new TestFlock(1);
        var state = flock.Start(1).Machine.State;
        var fetch = new BlobFetch(state, new Mail(state), null!);
        state.Now = flock.Now;
        for (var lag = 0; lag < 6; lag++)
            state.Pace.Note(state.Now += Pace.Tolerance, 2 * Pace.Tolerance);
        fetch.Tick();
        state.View.Put(new MemberRecord(TestFlock.AddressOf(200), 1, RecordStatus.Alive, 77), state.Now);
        Assert.True(fetch.Due > state.Now + (Pace.MaxStretch * BlobFetch.Period));

        state.Pace.Note(state.Now += Pace.CalmAfterWarmUp, TimeSpan.Zero);
        Assert.True(fetch.Due <= state.Now);
    }

    /// <summary>One cookie is good for thousands of introductions, and each with a new bad signature took the time of a check.</summary>
    [Fact]
    public void Introductions_that_are_signed_wrong_take_no_more_than_a_part_of_the_time()
    {
        var flock = new TestFlock(1);
        var (node, other) = (flock.Start(1), flock.Start(2));
        var state = node.Machine.State;
        var (blob, record) = (other.Machine.State.Blob.Raw.ToArray(), other.Machine.State.Me.Record);
        blob[^1] ^= 1;
        var fetch = new BlobFetch(state, null!, null!);
        for (var i = 0; i < 5 * SignatureChecks.IntroductionBurst; i++)
            Assert.False(fetch.IsProof(record, blob, out _));
        Assert.Equal(SignatureChecks.IntroductionBurst, state.Counters.Verifications);
        state.Now += TimeSpan.FromSeconds(1);
        Assert.True(fetch.IsProof(record, other.Machine.State.Blob.Raw, out _));
    }
}
