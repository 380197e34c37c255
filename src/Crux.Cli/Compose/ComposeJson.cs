using System.Text.Json.Serialization;

namespace Crux.Cli.Compose;

/// <summary>The JSON answers of the commands in this folder.</summary>
[JsonSerializable(typeof(ImportJson))]
internal sealed partial class ComposeJson : JsonSerializerContext;
