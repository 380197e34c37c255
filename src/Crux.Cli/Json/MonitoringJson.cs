using System.Text.Json.Serialization;
using Crux.Operations.Alerts;
using Crux.Operations.Monitoring;

namespace Crux.Cli.Json;

/// <summary>The JSON answers of the commands in this folder, and of <c>crux dashboard</c>.</summary>
[JsonSerializable(typeof(AlertsJson))]
[JsonSerializable(typeof(CheckJson))]
[JsonSerializable(typeof(TopJson))]
[JsonSerializable(typeof(FlockEventsJson))]
[JsonSerializable(typeof(FlockCallsJson))]
[JsonSerializable(typeof(GroupLevelsJson))]
[JsonSerializable(typeof(BundleJson))]
[JsonSerializable(typeof(LinkJson))]
[JsonSerializable(typeof(NodeDiskJson))]
internal sealed partial class MonitoringJson : JsonSerializerContext;
