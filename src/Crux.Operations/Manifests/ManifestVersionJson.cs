namespace Crux.Operations.Manifests;

/// <summary>One version in <c>crux manifest history</c>.</summary>
public sealed record ManifestVersionJson(
    long Version,
    string ChangedAt,
    string Operator,
    IReadOnlyList<SettingChangeJson> Changes
);
