using System.Text.Json.Serialization;
using Crux.Operations.Overlay;

namespace Crux.Cli.Json;

/// <summary>The JSON answers of the commands in this folder.</summary>
[JsonSerializable(typeof(FulcrumHistoryJson))]
[JsonSerializable(typeof(FulcrumUpdateJson))]
internal sealed partial class OverlayJson : JsonSerializerContext;
