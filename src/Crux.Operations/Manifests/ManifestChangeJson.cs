namespace Crux.Operations.Manifests;

/// <summary>The answer of a command that changes a manifest.</summary>
[AnswerOf("manifest set", "manifest unset", "manifest import", "manifest revert", "secret set", "secret allow")]
public sealed record ManifestChangeJson(
    string App,
    long Version,
    bool Changed,
    IReadOnlyList<SettingChangeJson> Changes
);
