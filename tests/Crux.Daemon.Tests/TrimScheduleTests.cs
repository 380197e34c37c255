using Crux.Daemon.Memory;

namespace Crux.Daemon.Tests;

public sealed class TrimScheduleTests
{
    private const long Megabyte = 1 << 20;

    [Fact]
    public void Memory_is_given_back_after_the_work_has_ended_and_again_only_for_new_garbage()
    {
        var schedule = new TrimSchedule();
        double[] allocated = [40, 80, 80.5, 81, 81.5, 82, 82.5, 83, 83.5, 84];

        var due = allocated.Where(megabytes => schedule.IsDue((long)(megabytes * Megabyte), 30 * Megabyte));

        Assert.Equal([80.5, 83.5], due.ToList());
    }

    [Fact]
    public void A_large_heap_is_never_paused_for()
    {
        var schedule = new TrimSchedule();

        Assert.All(Enumerable.Range(0, 5), _ =>
            Assert.False(schedule.IsDue(900 * Megabyte, TrimSchedule.MaxHeapBytes + 1))
        );
    }
}
