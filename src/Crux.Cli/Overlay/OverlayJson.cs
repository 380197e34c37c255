using System.Text.Json.Serialization;

namespace Crux.Cli.Overlay;

/// <summary>The JSON answers of the commands in this folder.</summary>
[JsonSerializable(typeof(FulcrumHistoryJson))]
[JsonSerializable(typeof(FulcrumUpdateJson))]
internal sealed partial class OverlayJson : JsonSerializerContext;
