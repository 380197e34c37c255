using System.Text.Json;
using System.Text.Json.Serialization;

namespace Crux.Cli.Contexts;

/// <summary>The file of contexts, and the answers about it. An unknown key is refused: a mistyped "horde" would widen a command to the flock.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    PropertyNameCaseInsensitive = true,
    WriteIndented = true,
    AllowTrailingCommas = true,
    ReadCommentHandling = JsonCommentHandling.Skip,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow
)]
[JsonSerializable(typeof(ContextList))]
[JsonSerializable(typeof(RememberedMembers))]
[JsonSerializable(typeof(ContextListingJson))]
[JsonSerializable(typeof(ContextShownJson))]
internal sealed partial class ContextsJson : JsonSerializerContext;
