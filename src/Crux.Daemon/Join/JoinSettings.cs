using System.Text.Json;
using System.Text.Json.Nodes;
using Crux.Node;

namespace Crux.Daemon.Join;

/// <summary>The machine's appsettings.json, with the options of <c>fulcrum join</c> added. Other settings stay, and comments don't.</summary>
internal sealed class JoinSettings(string json)
{
    public const string DefaultBloc = "hall1";

    private readonly JsonObject _root =
        JsonNode.Parse(
            json,
            new() { PropertyNameCaseInsensitive = true },
            new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true }
        ) as JsonObject
        ?? throw new JsonException("It is no JSON object.");

    public string FlockId => $"{Crux["Bloc"]}/{Crux["Flock"]}";

    public bool HasFlock => (Crux["Flock"] ?? Crux["FlockFile"]) is not null;

    private JsonObject Crux => Section(_root, CruxNodeOptions.Section);

    /// <summary>Sets the flags and what is still missing, and returns where the flock file belongs.</summary>
    public string Merge(Dictionary<string, string?> flags, string flockFile)
    {
        foreach (var (key, value) in flags)
            key.Split(':')[..^1].Aggregate(_root, Section)[key.Split(':')[^1]] = value;
        var (flock, bloc) = (
            Crux["Flock"] ??= Path.GetFileNameWithoutExtension(flockFile),
            Crux["Bloc"] ??= DefaultBloc
        );
        return NameRules.Holds($"{flock}") && NameRules.Holds($"{bloc}")
            ? Path.GetFullPath($"{Crux["FlockFile"] ??= flockFile}", Path.GetDirectoryName(flockFile)!)
            : throw new NodeStartException(
                $"'{FlockId}' can't be a bloc and a flock. Give --bloc and --flock, each {NameRules.InWords}."
            );
    }

    public string ToJson() => _root.ToJsonString(new() { WriteIndented = true }) + "\n";

    private static JsonObject Section(JsonObject parent, string name) =>
        parent[name] as JsonObject ?? (JsonObject)(parent[name] = new JsonObject());
}
