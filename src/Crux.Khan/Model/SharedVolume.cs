namespace Crux.Khan.Model;

/// <summary>A volume of the instance beside which a sidecar runs.</summary>
/// <param name="Path">Where a container sees it; empty for the default.</param>
public sealed record SharedVolume(string Name, string Path, bool IsReadOnly);
