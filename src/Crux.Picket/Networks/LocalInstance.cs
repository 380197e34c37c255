using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Machines.Registry;
using Google.Protobuf.Collections;

namespace Crux.Picket.Networks;

/// <summary>A private instance of this node, as its callers and its router need to know it.</summary>
/// <param name="Target">Its address is 0 if it has none in the flock.</param>
internal sealed record LocalInstance(InstanceSpec Spec, Target Target)
{
    /// <summary>Whether calls from its address are its own. A sidecar's count as those of the instance whose network it shares.</summary>
    public bool IsCaller => Spec.Beside is null or { OwnNetwork: true };

    /// <summary>Those that are not stopped, in the order of their ids.</summary>
    /// <param name="starting">The specs of those that the launcher may not know yet.</param>
    public static List<LocalInstance> ListOf(
        IEnumerable<InstanceSpec> starting,
        IEnumerable<TrackedInstance> tracked,
        IEnumerable<Staging> stages
    )
    {
        var staged = stages.DistinctBy(staging => staging.Id).ToDictionary(staging => staging.Id);
        var known = tracked
            .Where(it => it.View.Spec.PrivateNetwork && it.Status.Phase != InstancePhase.Stopped)
            .Select(it => Of(it.View, it.Status.Phase, staged.GetValueOrDefault(it.Status.Id)));
        var unknown = starting.Select(spec => Of(new() { Spec = spec, State = new() }, InstancePhase.Starting, null));
        return
        [
            .. known.Concat(unknown).DistinctBy(it => it.Spec.Id).OrderBy(it => it.Spec.Id, StringComparer.Ordinal),
        ];
    }

    private static LocalInstance Of(InstanceView view, InstancePhase phase, Staging? staging)
    {
        var spec = view.Spec;
        var address = view.State.Network is { InFlock: true } network ? network.Address : spec.Address;
        var target = new Target
        {
            Id = spec.Id,
            Instance = InstanceName.Parse(spec.Instance).ToString(),
            HostName = NetworkLayout.InstanceNameOf(spec),
            Address = address.Length > 0 ? Ipv4.Parse(address) : 0,
            // No name leads to an instance that is stopping, but its address works.
            Readiness = spec.OneOff ? Readiness.Stopping : ReadinessOf(phase, staging?.Stage),
            Share = staging?.Share ?? 0,
            Ports = PortsOf(spec, view.State.Ports),
        };
        return new(spec, target);
    }

    private static Readiness ReadinessOf(InstancePhase phase, TrafficStage? stage) =>
        (phase, stage) switch
        {
            (InstancePhase.Serving, TrafficStage.Trial) => Readiness.Trial,
            (InstancePhase.Serving, TrafficStage.Retiring) => Readiness.Retiring,
            (InstancePhase.Serving, TrafficStage.Staged) => Readiness.Staged,
            (InstancePhase.Serving, _) => Readiness.Active,
            (InstancePhase.Starting or InstancePhase.Unhealthy or InstancePhase.Backoff, _) => Readiness.Running,
            _ => Readiness.Stopping,
        };

    private static OpenedPorts PortsOf(InstanceSpec spec, MapField<string, int> assigned)
    {
        if (spec.AllPorts)
            return new() { All = true };
        var ports = new OpenedPorts();
        // Before the start, the node has not chosen its numbers.
        var known = spec.Ports.Where(port => !port.HasPublished || port.Number > 0 || assigned.ContainsKey(port.Name));
        foreach (var port in known)
            (port.Udp ? ports.Udp : ports.Tcp).Add((uint)PortMap.Inside(spec, assigned, port));
        // A caller can't know a number that the node has chosen.
        if (spec.Ports.FirstOrDefault(port => !port.Udp) is { Number: 0, Published: 0 } first && known.Contains(first))
            ports.Fallback = ports.Tcp[0];
        return ports;
    }
}
