namespace Crux.Operations.Backups;

/// <summary>A backup that is to replace group info.</summary>
/// <param name="IsForced">Also if the store still works.</param>
/// <param name="Holds">Whether proctor is on hold afterwards.</param>
public sealed record InfoReplacement(string Path, bool IsForced, bool Holds);
