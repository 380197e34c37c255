using System.Text.Json.Serialization;

namespace Crux.Cli.Json;

/// <summary>The JSON answers of the commands in this folder.</summary>
[JsonSerializable(typeof(BuildJson))]
internal sealed partial class BegatJson : JsonSerializerContext;
