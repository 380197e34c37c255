using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>One instance that Crux runs.</summary>
/// <param name="Address">That of its node.</param>
/// <param name="PrivateAddress">Its own address in the flock; empty on the machine's network.</param>
public sealed record InstanceJson(
    string Name,
    string Instance,
    string Node,
    string State,
    int? Pid,
    SortedDictionary<string, int> Ports,
    int Restarts,
    int Index,
    string Id,
    string List,
    string Address,
    bool Outdated,
    string Reason,
    string LastExit,
    string LastOutput,
    string Stage,
    string OutOfPlace,
    List<KernelActionJson> Kernel,
    SortedDictionary<string, string> Endpoints,
    string PrivateAddress
)
{
    public static List<InstanceJson> Of(IEnumerable<InstanceState> instances) =>
        [.. PlacementText.InOrder(instances).Select(Of)];

    public static InstanceJson Of(InstanceState it) =>
        new(
            it.Name,
            it.Status.Instance,
            it.Node,
            it.State,
            it.Status.Pid == 0 ? null : it.Status.Pid,
            new(it.Status.Ports, StringComparer.Ordinal),
            it.Status.Restarts,
            it.Status.Index,
            it.Status.Id,
            it.List,
            it.Address,
            it.Outdated,
            it.Status.Reason,
            it.Status.LastExit,
            it.Status.LastOutput,
            it.Stage,
            it.OutOfPlace,
            [.. it.Status.KernelActions.Select(KernelActionJson.Of)],
            EndpointsOf(it),
            it.Status.Address
        );

    /// <summary>By the name of a port, the address and the number at which it answers.</summary>
    public static SortedDictionary<string, string> EndpointsOf(InstanceState instance)
    {
        var status = instance.Status;
        var endpoints = status.Ports.ToDictionary(
            port => port.Key,
            port => $"{status.PortAddresses.GetValueOrDefault(port.Key, instance.Address)}:{port.Value}"
        );
        return new(endpoints, StringComparer.Ordinal);
    }
}
