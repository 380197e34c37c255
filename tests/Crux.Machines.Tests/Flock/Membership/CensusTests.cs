using Crux.Machines.Flock;
using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock.Membership;

public sealed class CensusTests
{
    private readonly TestFlock _flock = new(1) { Options = new FlockOptions { Ranges = [TestFlock.Range], AcquaintedMembers = 1 } };
    private readonly FlockState _state;
    private readonly Census _census;

    public CensusTests()
    {
        var node = _flock.Start([1, 2])[0];
        Assert.True(_flock.RunUntil(_flock.IsAtOneInNumber, TimeSpan.FromSeconds(10)));
        _state = node.Machine.State;
        _state.Outbox = node.Outbox;
        var mail = new Mail(_state);
        _census = new Census(_state, mail, new Rumors(_state, mail), new AlarmBook(_state, new Observers(_state)));
    }

    /// <summary>A member raised another's incarnation in steps that each were small enough for a refutation, until that one could say nothing above it.</summary>
    [Fact]
    public void Small_steps_lead_no_further_than_a_leap()
    {
        var victim = new MemberRecord(TestFlock.AddressOf(70), 1, RecordStatus.Alive, 70);
        _state.View.Put(victim, _flock.Now);
        for (var i = 1u; i <= 20_000; i++)
            _census.Learn(victim with { Incarnation = 1 + (i * Census.RoomToRefute) }, _flock.Nodes[1].Address, hops: 0);
        Assert.True(_state.View.TryGet(victim.Address, out var held));
        Assert.InRange(held.Incarnation, Census.RoomToRefute, (2 * Census.MaxLeap) + (2 * Census.RoomToRefute));
    }

    /// <summary>Where a tombstone has gone the next boot begins with a first life, and is below it if somebody brings it back.</summary>
    [Fact]
    public void A_member_has_time_to_refute_the_tombstone_of_who_lived_there_before()
    {
        var member = new MemberRecord(TestFlock.AddressOf(70), 1, RecordStatus.Alive, 70);
        _state.View.Put(member, _flock.Now);
        _census.Learn(member with { Status = RecordStatus.Left, Salt = 69 }, _flock.Nodes[1].Address, hops: 0);
        Assert.True(_state.View.IsLive(member.Address));
        _state.Now += Census.Grace;
        _census.Tick();
        Assert.False(_state.View.IsLive(member.Address));
    }

    /// <summary>In a large flock blobs are fetched when they are needed, and nobody saw that the one that was there had become another's.</summary>
    [Fact]
    public void Whoever_takes_a_departed_members_address_is_asked_who_it_is()
    {
        var former = new TestFlock(9).Start(70).Machine.State;
        _state.View.Put(former.Me.Record, _flock.Now);
        _state.View.Identify(former.Blob);
        _state.View.Put(former.Me.Record with { Status = RecordStatus.Left }, _flock.Now);
        Assert.Null(_state.View.FindMet(former.Self.Address));
        _census.Learn(new MemberRecord(former.Self.Address, 2, RecordStatus.Alive, 77), _flock.Nodes[1].Address, hops: 0);
        Assert.True(_state.View.FindMet(former.Self.Address)?.IsBlobWanted);
    }

    /// <summary>Where halves of ten thousand met again, each member told thousands what the other half said of them.</summary>
    [Fact]
    public void Of_thousands_that_are_called_unreachable_a_few_are_asked_and_nobody_is_given_up_unasked()
    {
        var members = Admit(4_000, parted: 4_000);
        var asked = CallUnreachable(members);
        Assert.InRange(asked.Count, SpotChecks.Askers / 2, SpotChecks.Askers * 2);
        foreach (var member in members.Where(member => asked.Contains(member.Address)))
            _census.Learn(member with { Incarnation = 2 }, member.Address, hops: 0);
        Wait();
        Assert.Equal(_state.View.LiveCount - 4_000, _state.View.ReachableCount);
    }

    [Fact]
    public void Where_those_few_stay_silent_the_others_are_asked_too()
    {
        var members = Admit(4_000, parted: 4_000);
        var asked = CallUnreachable(members);
        Wait();
        Assert.Equal(4_000 + asked.Count, _state.View.LiveCount - _state.View.ReachableCount);
        Assert.Equal(Census.MaxHearsay, CallUnreachable(members).Count);
    }

    [Fact]
    public void A_split_that_heals_at_once_is_told_by_those_who_come_back()
    {
        var members = Admit(8_000, parted: 0);
        members[..4_000].ForEach(member => _census.Apply(member with { Status = RecordStatus.Unreachable }, default, spread: false));
        members[..20].ForEach(member => _census.Learn(member with { Incarnation = 2 }, member.Address, hops: 0));
        Assert.InRange(CallUnreachable(members[4_000..]).Count, SpotChecks.Askers / 2, SpotChecks.Askers * 2);
    }

    [Theory]
    [InlineData(4_000, 4_000, SpotChecks.Always)]
    [InlineData(500, 500, 500)]
    [InlineData(4_000, 20, 1_000)]
    [InlineData(100, 4_000, 100)]
    public void Of_a_few_in_a_smaller_flock_and_where_one_side_is_small_all_are_asked(int members, int parted, int called) =>
        Assert.Equal(called, CallUnreachable(Admit(members, parted)[..called]).Count);

    // Returns those that are reachable.
    private List<MemberRecord> Admit(int count, int parted)
    {
        var members = Enumerable.Range(1, count + parted)
            .Select(i => new MemberRecord(NetAddress.V4(0x0B00_0000 + (uint)i, 1), 1, i <= count ? RecordStatus.Alive : RecordStatus.Unreachable, Mix.One((ulong)i))).ToList();
        members.ForEach(member => _state.View.Put(member, _state.Now));
        return members[..count];
    }

    private HashSet<NetAddress> CallUnreachable(List<MemberRecord> members)
    {
        _state.Outbox.Clear();
        members.ForEach(member => _census.Learn(member with { Status = RecordStatus.Unreachable }, _flock.Nodes[1].Address, hops: 0));
        return [.. _state.Outbox.Datagrams.ToArray().Select(datagram => datagram.To)];
    }

    private void Wait()
    {
        _state.Now += Census.Grace;
        _census.Tick();
    }
}
