using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Healing;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Proctor;

/// <summary>Watches the health of all services. It keeps nothing for one that has no trouble, and a new proctor starts anew.</summary>
internal sealed class Healer
{
    private readonly Dictionary<string, Watches> _watches = [];
    private readonly RestartLimit _restarts = new();

    /// <summary>Why the instances of a service never move to get away from a crash, as a clause; null if they may.</summary>
    public static string? FindTie(ListedService service, IntentSnapshot intent) =>
        service.Statement.Program.Volumes.Count > 0 ? "its volume is on that node"
        : service.Statement.Program.NamedVolumes is [var named, ..] ? $"the volume {named.Name} is on that node"
        : intent.BindingMountsOf(service) is [var mount, ..] ? $"its data in {mount.Source} is on that node"
        : service.Statement.Program.Network.Ports.FirstOrDefault(port => port.Published > 0) is { } port
            ? $"clients know its port {port.Published} on that node"
        : service.Statement.Program.Beside is { } main ? $"it runs beside {main}"
        : service.Statement.Program.StartAttempts > 1
            ? "a move would give it more attempts than its 'restart' line allows"
        : service.Statement.On is not null ? "its statement runs one instance on each node"
        : null;

    public ServiceHealth Look(
        string name,
        ServiceVersions? versions,
        IReadOnlyList<PlacedInstance> instances,
        Situation situation
    )
    {
        // A job has retries of its own.
        if (versions?.Effective is not { IsJob: false } service)
        {
            _watches.Remove(name);
            return ServiceHealth.Untroubled;
        }
        var restartsUnhealthy = service.Statement.Program.RestartUnhealthyAfter > TimeSpan.Zero;
        // Another version, or a restart by an operator, gets every node's chance again.
        var restart = situation.Intent.Restarts.GetValueOrDefault(name);
        if (!_watches.Remove(name, out var watch) || (watch.Digest, watch.Restart) != (service.Digest, restart))
        {
            if (!instances.Any(it => CrashCount.Of(it) > 0 || (restartsUnhealthy && UnhealthyWatch.IsSick(it))))
                return ServiceHealth.Untroubled;
            watch = new Watches(
                service.Digest,
                restart,
                new CrashWatch(),
                new UnhealthyWatch(_restarts),
                new HangWatch()
            );
        }

        var current = instances.Where(instance => instance.Assignment.Digest == service.Digest).ToList();
        var delay =
            situation.Restraint != Restraint.None ? "the scheduler is on hold"
            : versions.Record?.IsGuarded == true ? "an update is under way"
            : null;
        var health = watch.Crashes.Look(
            name,
            current,
            FindTie(service, situation.Intent) ?? delay,
            situation.Book,
            situation.Now
        );
        if (restartsUnhealthy)
        {
            health = watch.Unhealthy.Look(
                service.Statement,
                current,
                delay is null,
                situation.Book,
                situation.Refusals,
                health,
                situation.Now
            );
            health = watch.Hangs.Look(
                name,
                current,
                FindTie(service, situation.Intent) is null,
                situation.Book,
                health,
                situation.Now
            );
        }
        if (!watch.Crashes.IsEmpty || (restartsUnhealthy && !(watch.Unhealthy.IsEmpty && watch.Hangs.IsEmpty)))
            _watches[name] = watch;
        return health;
    }

    private sealed record Watches(
        string Digest,
        long Restart,
        CrashWatch Crashes,
        UnhealthyWatch Unhealthy,
        HangWatch Hangs
    );
}
