using Crux.Contracts.Instances;
using Crux.Intent;

namespace Crux.Scheduling.Dean;

/// <summary>Keeps a fixed port from another service while templates may still have it as the address of the earlier one.</summary>
internal sealed class PortHolds
{
    /// <summary>A template keeps the address of a crashed instance for a minute. The rest is for a service that must restart to read it.</summary>
    public static readonly TimeSpan Time = TimeSpan.FromSeconds(90);

    /// <summary>It has at most one entry for each port number.</summary>
    private readonly Dictionary<int, Use> _lastUses = [];

    /// <summary>Call it with picket's list before each decision.</summary>
    public void Take(IReadOnlyList<InstanceStatus> statuses, Instant now)
    {
        var uses = statuses.SelectMany(status => status.Ports.Values.Select(port => (Port: port, Status: status)));
        var newest = uses.GroupBy(it => it.Port, it => it.Status).ToDictionary(it => it.Key, it => it.MaxBy(Order)!);
        foreach (var (port, status) in newest)
        {
            var known = _lastUses.GetValueOrDefault(port);
            if (status.Phase != InstancePhase.Stopped)
                _lastUses[port] = new(status.Id, ServiceNames.ApiOf(status.Instance), Instant.Never);
            // After a restart of the daemon it is unknown when an instance ended, so the time counts from now.
            else if (known is null || (known.Id == status.Id && known.HeldUntil == Instant.Never))
                _lastUses[port] = new(status.Id, ServiceNames.ApiOf(status.Instance), now + Time);
        }
        foreach (var (port, use) in _lastUses.Where(it => it.Value.HeldUntil == Instant.Never).ToList())
        {
            if (newest.GetValueOrDefault(port)?.Id != use.Id)
                _lastUses[port] = use with { HeldUntil = now + Time };
        }
    }

    /// <summary>What an instance waits for; null if its ports are free to give.</summary>
    /// <param name="listed">See <see cref="Duties.Listed"/>.</param>
    public string? FindObstacle(InstanceSpec spec, ICollection<string> listed, Instant now)
    {
        foreach (var port in spec.Ports.Select(port => spec.PrivateNetwork ? port.Published : port.Number))
        {
            if (
                _lastUses.GetValueOrDefault(port) is not { } use
                || now >= use.HeldUntil
                || use.Service == ServiceNames.ApiOf(spec.Instance)
            )
                continue;
            if (listed.Contains(HordeNames.LocalOf(use.Service)))
                return $"waits up to {Time.TotalSeconds} s for port {port}, which a template may still list as an address of {use.Service}";
        }
        return null;
    }

    private static (bool, long) Order(InstanceStatus status) =>
        (status.Phase != InstancePhase.Stopped, status.StartedUnixMs);

    private sealed record Use(string Id, string Service, Instant HeldUntil);
}
