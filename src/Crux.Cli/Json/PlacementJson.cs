using System.Text.Json.Serialization;
using Crux.Operations.History;
using Crux.Operations.Lists;
using Crux.Operations.Services;

namespace Crux.Cli.Json;

/// <summary>The JSON answers of the commands in this folder.</summary>
[JsonSerializable(typeof(ChangeJson))]
[JsonSerializable(typeof(ConnectJson))]
[JsonSerializable(typeof(ExecJson))]
[JsonSerializable(typeof(Operations.Consents.ConsentJson))]
[JsonSerializable(typeof(Operations.Copying.CopyJson))]
[JsonSerializable(typeof(ExplanationJson))]
[JsonSerializable(typeof(HistoryJson))]
[JsonSerializable(typeof(HoldJson))]
[JsonSerializable(typeof(JobsJson))]
[JsonSerializable(typeof(KhanCheckJson))]
[JsonSerializable(typeof(KhanFormatJson))]
[JsonSerializable(typeof(ListsJson))]
[JsonSerializable(typeof(LogLineJson))]
[JsonSerializable(typeof(LossesJson))]
[JsonSerializable(typeof(PlanJson))]
[JsonSerializable(typeof(PsJson))]
[JsonSerializable(typeof(UpdatesJson))]
[JsonSerializable(typeof(VolumesJson))]
internal sealed partial class PlacementJson : JsonSerializerContext;
