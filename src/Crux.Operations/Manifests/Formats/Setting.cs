namespace Crux.Cli.Manifests.Formats;

/// <summary>A key and its value in a file.</summary>
/// <param name="Line">Counted from 1.</param>
internal sealed record Setting(string Key, string Value, long Line);
