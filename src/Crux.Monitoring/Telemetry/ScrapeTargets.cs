using System.Net;
using System.Text.Json.Nodes;
using Crux.Scheduling;

namespace Crux.Monitoring.Telemetry;

/// <summary>Lists of targets in the format of Prometheus's HTTP service discovery.</summary>
internal static class ScrapeTargets
{
    public static string OfNodes(IEnumerable<Member> members, int port) =>
        Write(
            members.Select(it =>
                Target(it.Address.ToIPAddress(), port, new() { ["crux_node"] = it.Name, ["crux_rack"] = it.Rack })
            )
        );

    public static string OfInstances(IEnumerable<InstanceState> instances, string portName) =>
        Write(
            from it in instances
            where
                it.Status.Ports.ContainsKey(portName)
                && it.State is not (InstanceStates.Exited or InstanceStates.Stopped)
                && IPAddress.IsValid(it.Address)
            select Target(
                IPAddress.Parse(it.Address),
                it.Status.Ports[portName],
                new()
                {
                    ["crux_service"] = it.Name,
                    ["crux_index"] = $"{it.Status.Index}",
                    ["crux_node"] = it.Node,
                    ["__meta_crux_instance"] = it.Status.Instance,
                    ["__meta_crux_list"] = it.List,
                    ["__meta_crux_state"] = it.State,
                }
            )
        );

    private static JsonObject Target(IPAddress address, int port, JsonObject labels) =>
        new() { ["targets"] = new JsonArray($"{new IPEndPoint(address, port)}"), ["labels"] = labels };

    private static string Write(IEnumerable<JsonObject> targets) => new JsonArray([.. targets]).ToJsonString();
}
