using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Crux.Cli.Monitoring;

/// <summary>Removes from a bundle what users' programs wrote, because a program may print its secrets.</summary>
internal static partial class BundleFilter
{
    private const string Removed = "[removed]";

    private static readonly string[] UsersKeys = ["lastOutput", "statusReason", "envoyValues", "labels", "source"];

    // Each phrase is followed by the output of a check, the query of its URL, or the text of a heartbeat or an envoy.
    [GeneratedRegex(
        @"(?<kept>check exec: [^:]*: |check http [^?\s]*\?|its envoy \S+: |heartbeat says \w+\. | at \S+ (changed|is (up|serving|degraded|unhealthy|draining)): ).*",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture
    )]
    private static partial Regex UsersText { get; }

    public static string Clean(string text) => UsersText.Replace(text, "${kept}" + Removed);

    public static JsonNode? Clean(JsonNode? json) =>
        json switch
        {
            JsonObject members => new JsonObject(
                members
                    .Where(it => !UsersKeys.Contains(it.Key))
                    .Select(it => KeyValuePair.Create(it.Key, Clean(it.Value)))
            ),
            JsonArray items => new JsonArray([.. items.Select(Clean)]),
            JsonValue value when value.GetValueKind() == JsonValueKind.String => Clean(value.GetValue<string>()),
            _ => json?.DeepClone(),
        };
}
