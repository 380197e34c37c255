using System.Text.Json.Serialization;
using Crux.Operations.Hordes;

namespace Crux.Cli.Json;

/// <summary>The JSON answers of the commands in this folder.</summary>
[JsonSerializable(typeof(AssignedJson))]
[JsonSerializable(typeof(GrantsJson))]
[JsonSerializable(typeof(HordeChangeJson))]
[JsonSerializable(typeof(HordeListJson))]
[JsonSerializable(typeof(HordeShownJson))]
[JsonSerializable(typeof(PeersJson))]
internal sealed partial class HordesJson : JsonSerializerContext;
