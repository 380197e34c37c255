using System.Text.Json.Serialization;
using Crux.Operations.Files;
using Crux.Operations.S3;

namespace Crux.Cli.Json;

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
[JsonSerializable(typeof(S3KeyJson))]
[JsonSerializable(typeof(S3KeyJson.Listing))]
[JsonSerializable(typeof(S3KeyJson.Removal))]
[JsonSerializable(typeof(S3EndpointsJson))]
internal sealed partial class FilesJson : JsonSerializerContext;
