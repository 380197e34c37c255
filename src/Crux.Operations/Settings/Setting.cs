namespace Crux.Operations.Settings;

/// <summary>A key and its value in a file.</summary>
/// <param name="Line">Counted from 1.</param>
public sealed record Setting(string Key, string Value, long Line);
