namespace Crux.Operations.Manifests;

/// <summary>One value of a manifest.</summary>
[AnswerOf("manifest get", When = "with KEY")]
public sealed record SettingJson(string App, long Version, string Key, string Value);
