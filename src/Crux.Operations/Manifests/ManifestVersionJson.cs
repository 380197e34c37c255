namespace Crux.Cli.Manifests;

/// <summary>One version in <c>crux manifest history</c>.</summary>
internal sealed record ManifestVersionJson(
    long Version,
    string ChangedAt,
    string Operator,
    IReadOnlyList<SettingChangeJson> Changes
);
