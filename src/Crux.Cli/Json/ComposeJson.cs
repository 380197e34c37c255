using System.Text.Json.Serialization;
using Crux.Operations.Lists;

namespace Crux.Cli.Json;

/// <summary>The JSON answers of the commands in this folder.</summary>
[JsonSerializable(typeof(ImportJson))]
internal sealed partial class ComposeJson : JsonSerializerContext;
