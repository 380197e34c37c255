using Crux.Machines.Flock;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock.Membership;

public sealed class ArrivalsTests
{
    [Theory]
    [InlineData(10_000)]
    [InlineData(300)]
    public void Records_that_come_together_make_the_view_that_they_make_one_by_one(int maxMembers)
    {
        var (random, together, singly) = (new SeededRandom(1), Start(maxMembers), Start(maxMembers));
        for (var step = 0; step < 400; step++)
        {
            var block = SomeRecords(random);
            var (slots, cursor) = (block.Held, default(BlockCursor));
            for (var slot = slots.Next(0); slot >= 0; slot = slots.Next(slot + 1))
                singly.Census.Learn(block[slot], default, hops: 0);
            var message = new WireWriter(new byte[FrameHeader.MaxPayloadBytes]);
            RecordSection.Write(ref message, ref cursor, block, ref slots, hops: 0);
            var reader = new WireReader(message.Written);
            together.Census.Learn(ref reader, default, isSpread: false);
            Assert.Equal(singly.Tell(), together.Tell());
        }
    }

    // Mostly each address has one boot, in its first life.
    private static ViewBlock SomeRecords(SeededRandom random)
    {
        var block = new ViewBlock(BlockId.Of(NetAddress.V4(0x0B00_0000 + ((uint)random.Next(8) << 8), 1)));
        for (var left = 1 + random.Next(20); left > 0; left--)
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
        return (new Census(state, mail, new Rumors(state, mail), new AlarmBook(state, observers)), Tell);

        // Each of the two has a boot of its own, so what hangs on that is compared with a search.
        string Tell()
        {
            var (me, searched) = (state.Me.Record, new Watchers(state.Me.Record));
            searched.Refresh(view, static _ => false, anyRecent: false);
            Assert.Equal(searched.Current, observers.Of(me).Take(searched.Current.Length));
            Assert.Equal(view.Reachable.Count(record => record.Priority < me.Priority), view.AheadOfMe);
            return $"{view.Hash - me.Hash} {view.Version} {view.LiveCount} {view.ReachableCount}";
        }
    }
}
