namespace Crux.Operations.Manifests;

/// <summary>One key of an application's configuration.</summary>
public sealed record SettingQuery(string App, string Key);
