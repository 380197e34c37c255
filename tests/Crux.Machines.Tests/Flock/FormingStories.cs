using Crux.Machines.Flock;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock;

/// <summary>One node whose view is large and fills. The thousand members in it are made up; who speaks to it is real.</summary>
public sealed class FormingStories
{
    private readonly TestFlock _flock = new(1) { Options = new() };
    private readonly TestNode _node;
    private readonly TestNode _fellow;
    private uint _blocks;

    public FormingStories() => (_node, _fellow) = (_flock.Start(1), _flock.Start(2));

    private delegate void Writing(ref WireWriter message);

    private FlockState State => _node.Machine.State;

    [Fact]
    public void A_view_forms_while_it_is_large_and_dozens_come()
    {
        Arrive(Rumors.LargeFlock - 1);
        Assert.False(State.View.IsForming);
        Arrive(1);
        Assert.True(State.View.IsForming);
        _flock.Now += Influx.Window;
        Arrive(Influx.Many - 1);
        Assert.False(State.View.IsForming);
        Arrive(1);
        Assert.True(State.View.IsForming);
    }

    [Theory]
    [InlineData(Rumors.LargeFlock, true)]
    [InlineData(Rumors.LargeFlock - 1, false)]
    public void Who_pushes_to_a_view_that_forms_is_taken_in_without_an_introduction(int others, bool isTaken)
    {
        Arrive(others);
        Push();
        Assert.Equal(isTaken, _node.Machine.Holds(_fellow.Address));
        Assert.Equal(isTaken ? 0 : 1, _node.Machine.Counters.Rejected(RejectReason.Stranger));
    }

    [Fact]
    public void Who_was_evicted_does_not_come_back_that_way()
    {
        State.View.Put(_fellow.Machine.State.Me.Record with { Status = RecordStatus.Evicted }, _flock.Now);
        Arrive(Rumors.LargeFlock);
        Push();
        Assert.False(_node.Machine.Holds(_fellow.Address));
    }

    [Fact]
    public void The_keys_of_neighbours_are_fetched_when_it_is_over()
    {
        Arrive(Rumors.LargeFlock);
        // Its made-up neighbours are silent, and soon it would need their keys to accuse them.
        State.AbstainsUntil = Instant.Never;
        for (var turn = 0; turn < 10; turn++)
        {
            Arrive(Influx.Many);
            _flock.Run(Influx.Window * 3 / 4);
        }
        Assert.Equal(0, _node.Machine.Counters.DatagramsOf((int)MessageKind.WantBlobs));
        _flock.Run(Influx.Window + FlockState.BlobPatience);
        Assert.NotEqual(0, _node.Machine.Counters.DatagramsOf((int)MessageKind.WantBlobs));
    }

    /// <summary>cold-10k-loss30, seed 30: the last node lacked 62 members, lost 28 comparisons in a row, and asked ever more seldom. It took 6.5 s.</summary>
    [Theory]
    [InlineData(62, 0, true)]
    [InlineData(0, 0, false)]
    [InlineData(1, 1, false)]
    public void Who_is_told_that_it_lacks_members_keeps_asking_for_a_while(int more, int ended, bool keepsAsking)
    {
        Arrive(Rumors.LargeFlock);
        Push();
        if (ended > 0)
            State.View.Put(new MemberRecord(TestFlock.AddressOf(3), MemberRecord.FirstLife, RecordStatus.Evicted, 3), _flock.Now);
        State.AbstainsUntil = Instant.Never;
        _flock.Filter = static (_, _, _) => false;
        _flock.Run(ExchangeClock.Calm);
        var period = ExchangeClock.Period * ExchangeClock.LastPeriods;
        Assert.Equal(keepsAsking, RequestsWhileTold(more, 48 * period) > 40);
        RequestsWhileTold(more, ExchangeClock.VainWhileLacking * period);
        Assert.InRange(RequestsWhileTold(more, 48 * period), 1, 20);
    }

    private long RequestsWhileTold(int more, TimeSpan span)
    {
        var (before, end) = (_node.Machine.Counters.Syncs, _flock.Now + span);
        while (_flock.Now < end)
        {
            Send(MessageKind.Agree, (ref message) => new ViewSummary(1, 0, (uint)(State.View.LiveCount + more), false).Write(ref message));
            _flock.Run(TimeSpan.FromMilliseconds(400));
        }
        return _node.Machine.Counters.Syncs - before;
    }

    private void Arrive(int members)
    {
        State.Now = _flock.Now;
        for (; members > 0; members -= BlockId.Slots)
        {
            var block = State.View.BlockFor(BlockId.Of(NetAddress.V4(0x0A00_0000 + (++_blocks << 8), 1)));
            var (slots, arrivals) = (default(SlotSet), new ArrivalList());
            for (var slot = 0; slot < Math.Min(members, BlockId.Slots); slot++)
            {
                slots.Add(slot);
                arrivals.Room[slot] = Mix.Two(_blocks, (ulong)slot);
            }
            State.View.Enter(block, slots, arrivals.Room[..slots.Count]);
            arrivals.Add(block.Id, slots);
            State.View.Announce(arrivals.All);
        }
    }

    private void Push() => Send(MessageKind.Gossip, static (ref message) => GossipCodec.WriteHead(ref message, []));

    private void Send(MessageKind kind, Writing write)
    {
        var outbox = _fellow.Machine.State.Outbox = new FlockOutbox();
        var mail = new Mail(_fellow.Machine.State);
        var message = mail.Write(kind);
        write(ref message);
        mail.Send(_node.Address, State.Gate.Salt, message);
        _node.Machine.Receive(_flock.Now, _fellow.Address, outbox.BytesOf(outbox.Datagrams[0]), _node.Outbox);
    }
}
