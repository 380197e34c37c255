namespace Crux.Operations.Backups;

/// <summary>A backup of group info to write.</summary>
/// <param name="Salvages">Whether it reads the most advanced keeper that is left.</param>
/// <param name="Replaces">Whether a file at that path may be replaced.</param>
public sealed record InfoExport(string Path, bool Salvages, bool Replaces);
