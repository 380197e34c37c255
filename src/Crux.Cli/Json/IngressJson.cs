using System.Text.Json.Serialization;
using Crux.Operations.Ingress;

namespace Crux.Cli.Json;

/// <summary>The JSON answers of the commands in this folder.</summary>
[JsonSerializable(typeof(AccessJson))]
[JsonSerializable(typeof(AuthorityJson))]
[JsonSerializable(typeof(CertificateJson))]
[JsonSerializable(typeof(RoutesJson))]
internal sealed partial class IngressJson : JsonSerializerContext;
