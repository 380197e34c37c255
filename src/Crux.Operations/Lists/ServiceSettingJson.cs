using Crux.Operations.Manifests;

namespace Crux.Operations.Lists;

/// <summary>A changed setting or secret of one service. Only a plain value has texts.</summary>
/// <param name="Kind"><c>value</c> or <c>secret</c>.</param>
/// <param name="Change"><c>added</c>, <c>changed</c> or <c>removed</c>.</param>
public sealed record ServiceSettingJson(
    string Service,
    string Kind,
    string Key,
    string Change,
    string? Before,
    string? After
)
{
    internal static IEnumerable<ServiceSettingJson> Of(string service, IEnumerable<SettingChangeJson> changes) =>
        changes
            .Where(it => it.Kind == "secret" || (it.Kind == "value" && !ProjectSecrets.IsDigest(it.Key)))
            .Select(it => new ServiceSettingJson(service, it.Kind, it.Key, it.Change, it.Before, it.After));

    /// <summary>As in <c>secret PASSWORD changed</c>.</summary>
    public string Describe() =>
        this switch
        {
            { Kind: "secret" } => $"secret {Key} {Change}",
            { After: null } => $"setting {Key} {Change}",
            _ => $"setting {Key} {Change}: {(Before is null ? "" : $"{Before} -> ")}{After}",
        };
}
