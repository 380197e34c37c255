using Crux.Contracts.Info;
using Crux.Intent.Lists;
using Google.Protobuf;

namespace Crux.Intent.Snapshots;

/// <summary>What follows from a <see cref="StopOrder"/>.</summary>
public static class StopOrderRules
{
    public const uint Version = 1;

    /// <summary>The write that orders a stop under a name. It replaces an earlier order of that name.</summary>
    public static InfoWrite Write(string name, StopOrder order) =>
        new(IntentKeys.StopOrders + name, new StopOrder(order) { Version = Version }.ToByteArray());

    public static bool Covers(this StopOrder order, ListedService service) =>
        order.Version == Version && (order.List == service.List || order.Services.Contains(service.Name));

    public static bool Covers(this StopOrder order, NodeId node) =>
        order.Nodes.Count == 0 || order.Nodes.Contains(node.ToString());

    /// <summary>Whether an operator has given <c>--allow-stop</c> for the service's newest request.</summary>
    public static bool AllowsStop(this IntentSnapshot intent, ListedService service) =>
        intent.StopOrders.Values.Any(order => order is { SurplusOnly: false, Nodes.Count: 0 } && order.Covers(service));
}
