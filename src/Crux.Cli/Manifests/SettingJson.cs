namespace Crux.Cli.Manifests;

/// <summary>One value of a manifest.</summary>
internal sealed record SettingJson(string App, long Version, string Key, string Value);
