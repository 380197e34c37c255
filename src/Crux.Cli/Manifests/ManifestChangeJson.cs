namespace Crux.Cli.Manifests;

/// <summary>The answer of a command that changes a manifest.</summary>
internal sealed record ManifestChangeJson(string App, long Version, bool Changed, IReadOnlyList<SettingChangeJson> Changes);
