using System.Text.Json.Serialization;

namespace Crux.Cli.Files;

/// <summary>The JSON answers of <c>crux files</c>, <c>crux publish</c> and <c>crux muster</c>.</summary>
[JsonSerializable(typeof(PutJson))]
[JsonSerializable(typeof(GetJson))]
[JsonSerializable(typeof(FileJson))]
[JsonSerializable(typeof(FileListJson))]
[JsonSerializable(typeof(PublishJson))]
[JsonSerializable(typeof(MusterJson))]
internal sealed partial class FilesJson : JsonSerializerContext;
