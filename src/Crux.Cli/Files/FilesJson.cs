using System.Text.Json.Serialization;

namespace Crux.Cli.Files;

/// <summary>The JSON answers of <c>crux files</c>, <c>crux publish</c>, <c>crux muster</c> and <c>crux s3</c>.</summary>
[JsonSerializable(typeof(PutJson))]
[JsonSerializable(typeof(GetJson))]
[JsonSerializable(typeof(FileJson))]
[JsonSerializable(typeof(FileListJson))]
[JsonSerializable(typeof(PublishJson))]
[JsonSerializable(typeof(MusterJson))]
[JsonSerializable(typeof(FileTaskJson))]
[JsonSerializable(typeof(MusterChangeJson))]
[JsonSerializable(typeof(RetentionJson))]
[JsonSerializable(typeof(S3.S3KeyJson))]
[JsonSerializable(typeof(S3.S3KeyJson.Listing))]
[JsonSerializable(typeof(S3.S3KeyJson.Removal))]
[JsonSerializable(typeof(S3.S3EndpointsJson))]
internal sealed partial class FilesJson : JsonSerializerContext;
