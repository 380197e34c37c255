namespace Crux.Cli.Manifests;

/// <summary>One value of a manifest.</summary>
[AnswerOf("manifest get", When = "with KEY")]
internal sealed record SettingJson(string App, long Version, string Key, string Value);
