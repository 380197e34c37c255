using System.Text.Json.Serialization;

namespace Crux.Cli.Placement;

/// <summary>The JSON answers of the commands in this folder.</summary>
[JsonSerializable(typeof(ChangeJson))]
[JsonSerializable(typeof(ExplanationJson))]
[JsonSerializable(typeof(KhanCheckJson))]
[JsonSerializable(typeof(KhanFormatJson))]
[JsonSerializable(typeof(ListsJson))]
[JsonSerializable(typeof(LogLineJson))]
[JsonSerializable(typeof(PlanJson))]
[JsonSerializable(typeof(PsJson))]
[JsonSerializable(typeof(UpdatesJson))]
internal sealed partial class PlacementJson : JsonSerializerContext;
