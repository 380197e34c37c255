using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Machines.Registry;
using Crux.Picket.Checks;

namespace Crux.Picket.Tracking;

/// <summary>Combines what the launcher, the checks and the heartbeater know of an instance. It does no IO.</summary>
internal static class StatusRules
{
    /// <param name="own">The entry that the process has registered itself; null if it has none now.</param>
    /// <param name="hasRegistered">Whether the process has ever registered itself.</param>
    public static InstanceStatus Of(InstanceView view, CheckResult check, ServiceEntry? own, bool hasRegistered)
    {
        var (spec, state) = (view.Spec, view.State);
        var (phase, reason) = state.Phase switch
        {
            InstancePhase.Starting when !check.HasPassed => (InstancePhase.Starting, check.Reason),
            InstancePhase.Starting when !check.IsHealthy => (InstancePhase.Unhealthy, check.Reason),
            InstancePhase.Starting when own is { Status: not (ServiceStatus.Serving or ServiceStatus.Degraded) } => (
                InstancePhase.Unhealthy,
                $"its heartbeat says {own.Status.ToString().ToLowerInvariant()}. {own.StatusReason}".TrimEnd(' ', '.')
            ),
            InstancePhase.Starting when own is null && hasRegistered => (
                InstancePhase.Unhealthy,
                "its heartbeat has stopped"
            ),
            InstancePhase.Starting when own is null && spec.SelfRegistering => (
                InstancePhase.Starting,
                $"it has not registered as {spec.Instance} yet"
            ),
            InstancePhase.Starting => (InstancePhase.Serving, ""),
            InstancePhase.Stopping when state.DrainDueBootMs > 0 => (
                state.Phase,
                "it waits for its open connections to end"
            ),
            InstancePhase.NoLease => (state.Phase, "it is exclusive and has no lease"),
            InstancePhase.Backoff or InstancePhase.Failed or InstancePhase.Exited => (state.Phase, state.LastExit),
            _ => (state.Phase, ""),
        };
        return new InstanceStatus
        {
            Id = spec.Id,
            Instance = spec.Instance,
            Index = spec.Index,
            Phase = phase,
            Pid = state.Pid,
            Ports = { state.Ports },
            PortAddresses =
            {
                spec.Ports.Where(port => port.Address.Length > 0).ToDictionary(port => port.Name, port => port.Address),
            },
            Address = state.Network is { InFlock: true } network ? network.Address : "",
            LacksAddress = state is { Network.InFlock: false, Pid: not 0 },
            Restarts = state.Restarts,
            Reason = reason,
            Suspect = phase == InstancePhase.Serving && check.IsSuspect,
            LastExit = state.LastExit,
            LastOutput = state.LastOutput,
            StartedUnixMs = state.StartedUnixMs,
            StartWithinMs =
                phase == InstancePhase.Starting && state.Restarts == 0 && spec.Check is { } settings
                    ? (long)CheckTimes.StartWithin(settings).TotalMilliseconds
                    : 0,
            Stale = state.Stale,
            Logs = spec.Logs,
            HasOwnFiles = state.HasOwnFiles,
            KeepsFiles = state.KeepsFiles,
            FilesDigest = spec.FilesDigest,
            Beside = spec.Beside?.Id ?? "",
            StorageChange = view.StorageChange,
            WrittenPaths = { spec.WrittenPaths() },
            WrittenVolumes = { spec.WrittenVolumes.Select(id => id.ToString()) },
        };
    }
}
