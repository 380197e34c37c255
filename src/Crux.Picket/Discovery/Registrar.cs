using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Machines.Health;
using Crux.Machines.Registry;
using Crux.Services.Health;

namespace Crux.Picket.Discovery;

/// <summary>Sends heartbeats for the instances that don't send their own.</summary>
internal sealed class Registrar(HeartbeaterDriver heartbeater, TimeProvider time, PicketReporter reporter)
{
    /// <summary>The registry needs a port. An instance without one is listed with that of the discard protocol.</summary>
    public const int NoPort = 9;

    // Picket reports each change at once, so the period only has to keep the entry valid.
    private static readonly TimeSpan Validity = TimeSpan.FromMinutes(3),
        Period = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, (LocalProcess Process, BeatPoint Point)> _registered = [];

    public async Task RunAsync(IAsyncEnumerable<IReadOnlyList<TrackedInstance>> changes, CancellationToken stopping)
    {
        var reader = changes.GetAsyncEnumerator(stopping);
        var (change, renewal) = (reader.MoveNextAsync().AsTask(), Task.Delay(Period, time, stopping));
        while (true)
        {
            if (await Task.WhenAny(renewal, change) == renewal)
            {
                await renewal;
                foreach (var (id, (process, point)) in _registered)
                    await BeatAsync(id, process, point, stopping);
                renewal = Task.Delay(Period, time, stopping);
                continue;
            }
            if (!await change)
                return;
            await ApplyAsync(reader.Current, stopping);
            change = reader.MoveNextAsync().AsTask();
        }
    }

    private async Task ApplyAsync(IReadOnlyList<TrackedInstance> instances, CancellationToken stopping)
    {
        var wanted = instances
            .Where(it => !it.RegistersItself && it.View.Spec is not ({ Job: true, Ports.Count: 0 } or { OneOff: true }))
            .Where(it => IsStarting(it) || it.Status.Phase is InstancePhase.Serving or InstancePhase.Unhealthy)
            .ToDictionary(it => it.Status.Id, PointOf);
        foreach (
            var (id, (process, point)) in _registered
                .Where(pair => wanted.GetValueOrDefault(pair.Key)?.InstanceId != pair.Value.Point.InstanceId)
                .ToList()
        )
        {
            _registered.Remove(id);
            var last = instances.FirstOrDefault(it => it.Status.Id == id);
            if (
                Placeholder.Is(point.InstanceId)
                || last
                    is null
                        or { RegistersItself: true }
                        or { Status.Phase: InstancePhase.Stopping or InstancePhase.Stopped or InstancePhase.Exited }
            )
            {
                await heartbeater.GoodbyeAsync(process, stopping);
                continue;
            }
            // A crash counts as a failure in the health history. The entry stays for a short grace, so it must not be offered meanwhile.
            await BeatAsync(
                id,
                process,
                point with
                {
                    Status = ServiceStatus.Unhealthy,
                    Reason = last.Status.LastExit,
                },
                stopping
            );
            await heartbeater.CloseAsync(process, stopping);
        }
        foreach (var (id, point) in wanted)
        {
            var isKnown = _registered.TryGetValue(id, out var known);
            if (isKnown && (known.Point.Status, known.Point.Reason) == (point.Status, point.Reason))
                continue;
            _registered[id] = (isKnown ? known.Process : heartbeater.OpenProcess(), point);
            await BeatAsync(id, _registered[id].Process, point, stopping);
        }
    }

    private static bool IsStarting(TrackedInstance instance) =>
        instance is { View.State.Network.InFlock: true, Status.Phase: InstancePhase.Starting or InstancePhase.Backoff };

    private static List<KeyValuePair<string, string>> LabelsOf(InstanceView view, bool isPublished)
    {
        List<KeyValuePair<string, string>> labels =
            view.Spec.PrivateNetwork && !isPublished ? [Offers.Unpublished] : [];
        if (view.State.Network is { } network)
            labels.Add(new(Offers.AddressLabel, network.InFlock ? network.Address : ""));
        return labels;
    }

    private BeatPoint PointOf(TrackedInstance instance)
    {
        var (spec, state) = (instance.View.Spec, instance.View.State);
        var port = PortMap.Listed(spec, state.Ports);
        return new BeatPoint
        {
            InstanceId = IsStarting(instance)
                ? Placeholder.Prefix + RegistryId.Of(state.User, run: 0)
                : RegistryId.EntryOf(state),
            Instance = spec.Instance,
            Address = heartbeater.Self.Address.WithPort((ushort)(port ?? NoPort)).ToString(),
            Labels = LabelsOf(instance.View, isPublished: port is not null),
            // All zero: the program has no key that a client could pin.
            KeyHash = new byte[KeyHash.SizeBytes],
            Status = instance.Status.Phase == InstancePhase.Serving ? ServiceStatus.Serving : ServiceStatus.Unhealthy,
            Reason = IsStarting(instance) ? "it is starting" : instance.Status.Reason,
            IssuedUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
            ValidFor = Validity,
            Artifact = spec.Artifact,
        };
    }

    private async Task BeatAsync(string id, LocalProcess process, BeatPoint point, CancellationToken stopping)
    {
        foreach (var refusal in await heartbeater.BeatAsync(process, [point], stopping))
            reporter.NotRegistered(id, refusal);
    }
}
