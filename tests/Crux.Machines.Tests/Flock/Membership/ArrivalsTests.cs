using Crux.Machines.Flock;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock.Membership;

public sealed class ArrivalsTests
{
    [Theory]
    [InlineData(10_000, 1, 20)]
    [InlineData(300, 1, 20)]
    [InlineData(10_000, 12, 3)]
    [InlineData(300, 12, 3)]
    public void Records_that_come_together_make_the_view_that_they_make_one_by_one(int maxMembers, int sections, int mostInEach)
    {
        var (random, together, singly) = (new SeededRandom(1), Start(maxMembers), Start(maxMembers));
        for (var step = 0; step < 400; step++)
        {
            Learn(together.Census, singly.Census, [.. Enumerable.Range(0, sections).Select(_ => SomeRecords(random, mostInEach))]);
            Assert.Equal(singly.Tell(), together.Tell());
        }
    }

    [Fact]
    public void Thousands_in_one_message_come_in_as_well()
    {
        var (together, singly) = (Start(10_000), Start(10_000));
        var blocks = Enumerable.Range(0, 9).Select(number => BlockAt((uint)number)).ToArray();
        foreach (var address in blocks.SelectMany(block => Enumerable.Range(0, BlockId.Slots).Select(slot => block.Id.Slot((byte)slot))))
            blocks.Single(block => block.Id == BlockId.Of(address)).Set(new MemberRecord(address, 1, RecordStatus.Alive, Mix.Of(address)), default);
        Learn(together.Census, singly.Census, blocks);
        Assert.Equal(singly.Tell(), together.Tell());
    }

    private static void Learn(Census together, Census singly, ViewBlock[] blocks)
    {
        var message = new WireWriter(new byte[32 << 10]);
        var cursor = default(BlockCursor);
        foreach (var block in blocks)
        {
            var slots = block.Held;
            foreach (var slot in block.Held.Ascending)
                singly.Learn(block[slot], default, hops: 0);
            RecordSection.Write(ref message, ref cursor, block, ref slots, hops: 0);
        }
        Assert.True(Sections.TryRead(new WireReader(message.Written), [], null, out var sections));
        together.Learn(sections, default, isSpread: false);
    }

    private static ViewBlock BlockAt(uint number) => new(BlockId.Of(NetAddress.V4(0x0B00_0000 + (number << 8), 1)));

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

    private static (Census Census, Func<string> Tell) Start(int maxMembers)
    {
        var state = new TestFlock(1) { Options = new FlockOptions { Ranges = [TestFlock.Range], MaxMembers = maxMembers } }.Start(1).Machine.State;
        var (mail, observers, view) = (new Mail(state), new Observers(state), state.View);
        var witness = new Witness();
        view.Witness = witness;
        return (new Census(state, mail, new Rumors(state, mail), new AlarmBook(state, observers)), Tell);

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
