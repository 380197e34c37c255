using Crux.Machines;
using Crux.Simulator.Time;

namespace Crux.Simulator.Tests;

public sealed class EventHeapTests
{
    [Theory]
    [InlineData(500)]
    [InlineData(50_000)]
    [InlineData(50_000_000)]
    public void Events_come_by_time_then_by_who_thought_of_them_and_then_in_the_order_of_thought(int withinTicks)
    {
        var heap = new EventHeap();
        var random = new SeededRandom(1);
        for (var i = 0; i < 10_000; i++)
            heap.Push(new SimulatedEvent(random.Next(withinTicks), SimulatedEvent.OrderOf(random.Next(50) - 1, (ulong)i), i, -1, -1, SimulatedEventKind.Deadline));
        var last = heap.Pop();
        for (var i = 1; i < 10_000; i++)
        {
            var next = heap.Pop();
            Assert.True(last.IsBefore(next));
            last = next;
        }
        Assert.Equal(0, heap.Count);
    }

    [Fact]
    public void The_earliest_event_comes_next_whenever_it_was_pushed()
    {
        var (agenda, random, model, now) = (new EventHeap(), new SeededRandom(2), new SortedSet<(long At, ulong Order)>(), 0L);
        for (var i = 0UL; i < 10_000; i++)
        {
            if (model.Count == 0 || random.Next(2) == 0)
            {
                var at = now + random.Next(1 << random.Next(26));
                agenda.Push(new SimulatedEvent(at, i, 0, -1, -1, SimulatedEventKind.Deadline));
                model.Add((at, i));
            }
            else
            {
                var next = agenda.Pop();
                Assert.Equal(model.Min, (now = next.At, next.Order));
                model.Remove(model.Min);
            }
            Assert.Equal(model.Count == 0 ? long.MaxValue : model.Min.At, agenda.NextAt);
        }
    }
}
