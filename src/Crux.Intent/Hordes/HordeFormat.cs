using Crux.Khan;
using Google.Protobuf.Collections;

namespace Crux.Intent.Hordes;

/// <summary>What a <see cref="HordeRecord"/> must look like. The node and the CLI both check it.</summary>
public static class HordeFormat
{
    /// <summary>The kind of its signed document.</summary>
    public const string Kind = "horde v1";

    /// <summary>The most attributes of a node, publishers of a horde, and exports or failover apis of a peering.</summary>
    private const int MaxItems = 64;

    private const int MaxValueLength = 128,
        MaxBytes = 16 << 10;

    /// <summary>The roles of a horde's operators.</summary>
    public static IReadOnlyDictionary<string, HordeRights> Roles { get; } =
        new OrderedDictionary<string, HordeRights>
        {
            ["view"] = HordeRights.View,
            ["publish"] = HordeRights.Publish,
            ["deploy"] = HordeRights.View | HordeRights.Publish | HordeRights.Deploy,
            ["admin"] = HordeRights.All,
        };

    /// <summary>What is wrong, as a sentence; null if nothing is.</summary>
    public static string? FindProblem(HordeRecord record) =>
        record switch
        {
            _ when record.CalculateSize() > MaxBytes => $"The record is larger than {MaxBytes >> 10} KiB.",
            { Node: { } node, Horde: "" } => FindProblem(node),
            _ when !HordeNames.Holds(record.Horde) && record is not { Grant: not null, Horde: HordeKeys.AllHordes } =>
                $"The name of a horde needs {HordeNames.InWords}.",
            { Settings: { } settings } => record.Delete ? null : FindProblem(settings),
            { Grant: { } grant } => !NameRules.Holds(grant.Name) || grant.Name == "root"
                ? $"The name of an operator needs {NameRules.InWords}, and can't be 'root'."
            : IsId(grant.Key) && Roles.ContainsKey(grant.Role) ? null
            : $"An operator needs a key, and one of the roles {string.Join(", ", Roles.Keys)}.",
            { Peering: { } peering, Delete: false } when IsId(peering.Id) => !HordeNames.Holds(peering.Name)
                ? $"The name of a peer needs {HordeNames.InWords}."
            : AreApis(peering.Exports) && AreApis(peering.Failover) ? null
            : $"Name at most {MaxItems} apis, each without a version, such as db3.",
            _ => "The record is of an unknown kind. Compare 'crux --version' with 'fulcrum --version'.",
        };

    /// <summary>The change in words, for the audit trail.</summary>
    public static string Describe(HordeRecord record) =>
        record switch
        {
            { Node: { } node } =>
                $"assign to node {node.NodeId}: {(record.Delete ? "nothing" : string.Join(' ', node.Values.Select(it => $"{it.Key}={it.Value}")))}",
            { Grant: { } grant } => record.Delete
                ? $"remove operator {grant.Name}"
                : $"add operator {grant.Name} as {grant.Role}, key {grant.Key}",
            { Peering: { } peering } => peering.Removed
                ? $"remove peer {peering.Name}"
                : $"set peer {peering.Name}: exports {peering.Exports}, failover {peering.Failover}",
            _ => record.Delete ? "delete the horde" : $"set the horde: {record.Settings}",
        };

    internal static bool IsId(string text) => NodeId.TryParse(text, out var id) && id.ToString() == text;

    private static bool AreApis(RepeatedField<string> names) =>
        names.Count <= MaxItems
        && names.All(name => Selector.TryParse(name, out var selector, out _) && selector.Api == name);

    private static string? FindProblem(AssignedAttributes node) =>
        IsId(node.NodeId)
        && node.Values.Count <= MaxItems
        && node.Values.All(it =>
            NameRules.Holds(it.Key) && it.Value.Length <= MaxValueLength && !it.Value.Any(char.IsControl)
        )
            ? null
            : $"A node has at most {MaxItems} assigned attributes. A key needs {NameRules.InWords}, and a value at most {MaxValueLength} printable characters.";

    private static string? FindProblem(HordeSettings settings) =>
        !NodeFilter.TryRead(settings.Nodes, out _, out var problem) ? $"The set of nodes is not valid. {problem}"
        : settings.CpuMillis < 0 || settings.MemoryBytes < 0 || settings.Instances < 0 || settings.DiskBytes < 0
            ? "A quota can't be negative. 0 means no limit."
        : settings.Publishers.Count > MaxItems ? $"Name at most {MaxItems} publishers."
        : settings
            .Rules.FirstOrDefault(it =>
                !AdmissionRules.First.Contains(it.Key) || !AdmissionRules.Modes.Contains(it.Value)
            )
            .Key
            is { } rule
            ? $"There is no rule '{rule}'. The rules are {string.Join(", ", AdmissionRules.All)}."
        : !settings.LaterRules.Values.All(AdmissionRules.Modes.Contains) ? "A rule needs the mode allow, warn or deny."
        : null;
}
