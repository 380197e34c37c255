using System.Text.Json.Serialization;

namespace Crux.Cli.Info;

/// <summary>The JSON of <c>crux info</c>.</summary>
[JsonSerializable(typeof(InfoEntryJson))]
[JsonSerializable(typeof(InfoChangeJson))]
[JsonSerializable(typeof(InfoListJson))]
[JsonSerializable(typeof(InfoOutcomeJson))]
[JsonSerializable(typeof(InfoStatusJson))]
internal sealed partial class InfoJson : JsonSerializerContext;
