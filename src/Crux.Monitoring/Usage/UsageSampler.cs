using Crux.Node.Systems;
using Crux.Picket;

namespace Crux.Monitoring.Usage;

/// <summary>Computes CPU use from two readings. It reads only when it is asked.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class UsageSampler(NodeContext node, IPicket picket)
{
    private static readonly TimeSpan MinGap = TimeSpan.FromMilliseconds(500),
        MaxGap = TimeSpan.FromSeconds(15);

    private volatile Reading? _last;

    public async Task<SurveyReply> ReadAsync(string service, CancellationToken cancellationToken)
    {
        var before = _last is { } last && node.Clock.Now() - last.At < MaxGap ? last : Read();
        if (MinGap - (node.Clock.Now() - before.At) is { Ticks: > 0 } wait)
            await Task.Delay(wait, node.Clock.Time, cancellationToken);
        var now = _last = Read();
        var (name, machine) = (node.View.Current.Find(node.Facts.Id)?.Name ?? node.Facts.Name, now.Machine);
        var earlier = before.Instances.ToDictionary(it => (it.Status.Id, it.Status.Pid), it => it.CpuSeconds);
        var (window, unixMs) = (
            (now.At - before.At).TotalSeconds,
            node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds()
        );
        // A process that is newer than the first reading is averaged over its own age.
        double CoresOf(ResourceUse use) =>
            earlier.TryGetValue((use.Status.Id, use.Status.Pid), out var seconds)
                ? (use.CpuSeconds - seconds) / window
                : use.CpuSeconds / Math.Max(MinGap.TotalSeconds, (unixMs - use.Status.StartedUnixMs) / 1000.0);
        var instances = now
            .Instances.Where(it => ServiceNames.Matches(service, it.Status.Instance))
            .Select(it => new InstanceUsage
            {
                Id = it.Status.Id,
                Service = ServiceNames.ApiOf(it.Status.Instance),
                Instance = it.Status.Instance,
                Index = it.Status.Index,
                Node = name,
                Cpu = Math.Round(Math.Clamp(CoresOf(it), 0, machine.Cores), 3),
                CpuLimit = it.CpuLimitMillis / 1000.0,
                MemoryBytes = it.MemoryBytes,
                MemoryLimitBytes = it.MemoryLimitBytes,
            });
        var disk = picket.ReadDisk();
        var whole = new NodeUsage
        {
            Name = name,
            Cpu = Math.Round(
                (double)machine.Cores
                    * (machine.BusyTicks - before.Machine.BusyTicks)
                    / Math.Max(1, machine.AllTicks - before.Machine.AllTicks),
                3
            ),
            Cores = machine.Cores,
            MemoryBytes = machine.MemoryBytes,
            MemoryTotalBytes = machine.MemoryTotalBytes,
            Instances = now.Instances.Count,
            DiskFreeBytes = disk.FreeBytes,
            DiskTotalBytes = disk.TotalBytes,
        };
        return new()
        {
            Instances = { instances },
            Nodes = { service.Length == 0 ? [whole] : Array.Empty<NodeUsage>() },
        };
    }

    private Reading Read() => new(MachineUse.Read(), picket.ReadUsage(), node.Clock.Now());

    private sealed record Reading(MachineUse Machine, IReadOnlyList<ResourceUse> Instances, Instant At);
}
