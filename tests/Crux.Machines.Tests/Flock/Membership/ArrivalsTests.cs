using Crux.Machines.Flock;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Keys;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock.Membership;

public sealed class ArrivalsTests
{
    private const int Blocks = 20;

    [Theory]
    [InlineData(10_000, 1, 20, false)]
    [InlineData(300, 1, 20, false)]
    [InlineData(10_000, 12, 3, false)]
    [InlineData(300, 12, 3, false)]
    [InlineData(10_000, 1, 20, true)]
    [InlineData(10_000, 12, 1, true)]
    public void Records_that_come_together_make_the_view_and_the_rumours_that_they_make_one_by_one(int maxMembers, int sections, int mostInEach, bool areKnown)
    {
        var (random, together, singly) = (new SeededRandom(1), Start(maxMembers, areKnown), Start(maxMembers));
        for (var step = 0; step < 400; step++)
        {
            Learn(together.Census, singly.Census, [.. Enumerable.Range(0, sections).Select(_ => SomeRecords(random, mostInEach))], hops: random.Next(4));
            Assert.Equal(singly.Tell(), together.Tell());
            if (random.Next(3) == 0)
                Assert.Equal(singly.NextRound(), together.NextRound());
        }
    }

    [Fact]
    public void Thousands_in_one_message_come_in_as_well_and_no_more_of_them_are_passed_on_than_there_is_room_for()
    {
        var (together, singly) = (Start(10_000, areKnown: true), Start(10_000));
        var blocks = Enumerable.Range(0, Blocks).Select(number => BlockAt((uint)number)).ToArray();
        foreach (var block in blocks)
        {
            foreach (var address in AddressesOf(block))
                block.Set(new MemberRecord(address, 1, RecordStatus.Alive, Mix.Of(address)), default);
        }
        Assert.True(Blocks * BlockId.Slots > Rumors.MaxRecords);
        // The last block first: a round begins with the first, so that it shows who found no room.
        Learn(together.Census, singly.Census, [.. blocks.Reverse()], hops: 2);
        Assert.Equal(singly.Tell(), together.Tell());
        var told = singly.NextRound();
        Assert.NotEmpty(told);
        Assert.Equal(told, together.NextRound());
    }

    private static void Learn(Census together, Census singly, ViewBlock[] blocks, int hops)
    {
        var message = new WireWriter(new byte[64 << 10]);
        var cursor = default(BlockCursor);
        foreach (var block in blocks)
        {
            var slots = block.Held;
            foreach (var slot in block.Held.Ascending)
                singly.Learn(block[slot], default, hops);
            RecordSection.Write(ref message, ref cursor, block, ref slots, hops);
        }
        Assert.True(Sections.TryRead(new WireReader(message.Written), [], out var sections));
        together.Learn(sections, default, isSpread: true);
    }

    private static ViewBlock BlockAt(uint number) => new(BlockId.Of(NetAddress.V4(0x0B00_0000 + (number << 8), 1)));

    private static IEnumerable<NetAddress> AddressesOf(ViewBlock block) => Enumerable.Range(0, BlockId.Slots).Select(slot => block.Id.Slot((byte)slot));

    // Mostly each address has one boot, in its first life.
    private static ViewBlock SomeRecords(SeededRandom random, int most)
    {
        var block = BlockAt((uint)random.Next(8));
        for (var left = 1 + random.Next(most); left > 0; left--)
        {
            var address = block.Id.Slot((byte)random.Next(BlockId.Slots));
            block.Set(new MemberRecord(address, random.Next(60) == 0 ? 2u : 1, RecordStatus.Alive, random.Next(30) == 0 ? random.NextUInt64() : Mix.Of(address)), default);
        }
        return block;
    }

    private static (Census Census, Func<string> Tell, Func<List<string>> NextRound) Start(int maxMembers, bool areKnown = false)
    {
        var state = new TestFlock(1) { Options = new FlockOptions { Ranges = [TestFlock.Range], MaxMembers = maxMembers } }.Start(1).Machine.State;
        var (mail, observers, view) = (new Mail(state), new Observers(state), state.View);
        var witness = new Witness();
        var rumors = new Rumors(state, mail);
        (view.Witness, view.Known) = (witness, areKnown ? FirstBoots() : null);
        return (new Census(state, mail, rumors, new AlarmBook(state, observers)), Tell, NextRound);

        // What is said, not to whom: the simulator's cipher leaves it readable.
        List<string> NextRound()
        {
            (state.Now, state.Outbox) = (state.Now + TimeSpan.FromSeconds(1), new FlockOutbox());
            rumors.Tick();
            return [.. state.Outbox.Datagrams.ToArray().Select(sent => Convert.ToHexString(state.Outbox.BytesOf(sent)[FrameHeader.SizeBytes..^IFrameCipher.TagBytes]))];
        }

        // Each of the two has a boot of its own, so what hangs on that is compared with a search.
        string Tell()
        {
            var (me, searched) = (state.Me.Record, new Watchers(state.Me.Record));
            searched.Refresh(view, static _ => false, anyRecent: false);
            Assert.Equal(searched.Current, observers.Of(me).Take(searched.Current.Length));
            Assert.Equal(view.Reachable.Count(record => record.Priority < me.Priority), view.AheadOfMe);
            return $"{view.Hash - me.Hash} {view.Version} {view.LiveCount} {view.ReachableCount} {witness.Story}";
        }
    }

    private static KnownBoots FirstBoots()
    {
        var boots = new KnownBoots();
        foreach (var address in Enumerable.Range(0, Blocks).SelectMany(number => AddressesOf(BlockAt((uint)number))))
        {
            boots.Reserve(address);
            boots.Add(address, Mix.Of(address));
        }
        return boots;
    }

    private sealed class Witness : IViewWitness
    {
        /// <summary>Hangs on all changes, and on their order.</summary>
        public int Story { get; private set; }

        public void Changed(in LifeChange change) => Story = HashCode.Combine(Story, change);

        public void Came(in Arrivals arrivals)
        {
            for (var i = 0; i < arrivals.Count; i++)
                Changed(arrivals.ChangeOf(i));
        }
    }
}
