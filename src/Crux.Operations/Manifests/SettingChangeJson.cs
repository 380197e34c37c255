namespace Crux.Operations.Manifests;

/// <summary>One difference between two versions. Only a plain value has texts.</summary>
public sealed record SettingChangeJson(string Kind, string Key, string Change, string? Before, string? After);
