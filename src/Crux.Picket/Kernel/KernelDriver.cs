using Crux.Contracts.Instances;
using Crux.Linux;
using Crux.Picket.Tracking;

namespace Crux.Picket.Kernel;

/// <summary>Reads the counters of every instance's cgroup, and tells the board what the kernel has done.</summary>
internal sealed class KernelDriver(StatusBoard board, MonotonicClock clock)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(3);

    private readonly long _beganUnixMs = clock.Time.GetUtcNow().ToUnixTimeMilliseconds();
    private Dictionary<string, KernelHistory> _histories = [];
    private volatile Dictionary<string, KernelCounts> _totals = [];

    /// <summary>By the instance's id. Thread-safe.</summary>
    public IReadOnlyDictionary<string, KernelCounts> Totals => _totals;

    public async Task RunAsync(CancellationToken stopping)
    {
        while (await board.WatchAsync(stopping).AnyAsync(instances => instances.Count > 0, stopping))
        {
            Read(board.Current);
            await Task.Delay(Period, clock.Time, stopping);
        }
    }

    private void Read(IReadOnlyList<TrackedInstance> instances)
    {
        var (now, unixMs) = (clock.Now(), clock.Time.GetUtcNow().ToUnixTimeMilliseconds());
        _histories = instances.ToDictionary(
            it => it.Status.Id,
            it => _histories.GetValueOrDefault(it.Status.Id) ?? new(isAdopted: it.Status.StartedUnixMs < _beganUnixMs)
        );
        var actions = new Dictionary<string, List<KernelAction>>();
        foreach (var (id, state) in instances.Select(it => (it.Status.Id, it.View.State)))
        {
            var live = state.Pid == 0 ? default : new Cgroup(state.Cgroups).ReadCounts();
            actions[id] = _histories[id].Update(state, live, now, unixMs);
        }
        _totals = _histories.ToDictionary(it => it.Key, it => it.Value.Total);
        board.Apply(actions.Where(it => it.Value.Count > 0).ToDictionary());
    }
}
