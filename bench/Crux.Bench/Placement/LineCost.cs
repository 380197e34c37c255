using System.Diagnostics;

namespace Crux.Bench.Placement;

/// <summary>What one changed line of a list costs, on average.</summary>
/// <param name="LinkBytes">The traffic of the workers, less that of an idle flock in the same time.</param>
/// <param name="IdleLinkBytes">What was subtracted from it.</param>
/// <param name="LeaderCpu">The leader's CPU time, less that of an idle flock in the same time.</param>
/// <param name="IdleLeaderCpu">What was subtracted from it.</param>
/// <param name="StoreBytes">The growth of group info.</param>
internal sealed record LineCost(
    double LinkBytes,
    double IdleLinkBytes,
    TimeSpan LeaderCpu,
    TimeSpan IdleLeaderCpu,
    double StoreBytes
)
{
    public const int MeasuredChanges = 8;

    /// <summary>The first rollouts pay for loading and compiling code.</summary>
    private const int WarmUpChanges = 2;

    /// <summary>Proctor still records a rollout after its last process has stopped.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(3);

    /// <summary>A multiple of the daemons' usual periods of 1, 2 and 5 s.</summary>
    private static readonly TimeSpan IdleSample = TimeSpan.FromSeconds(10);

    public static async Task WarmUpAsync(ChangeLab lab)
    {
        await lab.PauseAsync(Rest);
        await ChangeLinesAsync(lab, 0, WarmUpChanges);
    }

    /// <summary>Call <see cref="WarmUpAsync"/> first.</summary>
    public static async Task<LineCost> MeasureAsync(ChangeLab lab)
    {
        var storeBefore = await lab.StoreBytesAsync();
        var busy = await UsageOfAsync(lab, () => ChangeLinesAsync(lab, WarmUpChanges, MeasuredChanges));

        // After the changes: what is left of the start would make an earlier sample too high, and the cost too low.
        var idle = await UsageOfAsync(lab, () => lab.PauseAsync(IdleSample));
        var storeGrowth = await lab.StoreBytesAsync() - storeBefore;
        await lab.CheckLeaderAsync();

        var idleBytes = idle.LinkBytes * (busy.Time / idle.Time);
        var idleCpu = idle.LeaderCpu * (busy.Time / idle.Time);
        return new LineCost(
            LinkBytes: (busy.LinkBytes - idleBytes) / MeasuredChanges,
            IdleLinkBytes: idleBytes / MeasuredChanges,
            LeaderCpu: (busy.LeaderCpu - idleCpu) / MeasuredChanges,
            IdleLeaderCpu: idleCpu / MeasuredChanges,
            StoreBytes: (double)storeGrowth / MeasuredChanges
        );
    }

    // Each change is of another line, and the lines are spread over the list.
    private static async Task ChangeLinesAsync(ChangeLab lab, int first, int count)
    {
        foreach (var change in Enumerable.Range(first, count))
            await lab.ChangeOneAsync(change * lab.Services / (WarmUpChanges + MeasuredChanges));
        await lab.PauseAsync(Rest);
    }

    private static async Task<Usage> UsageOfAsync(ChangeLab lab, Func<Task> work)
    {
        var bytesBefore = lab.WorkerBytes;
        var cpuBefore = lab.LeaderCpu;
        var watch = Stopwatch.StartNew();
        await work();
        return new Usage(watch.Elapsed, lab.WorkerBytes - bytesBefore, lab.LeaderCpu - cpuBefore);
    }

    private sealed record Usage(TimeSpan Time, long LinkBytes, TimeSpan LeaderCpu);
}
