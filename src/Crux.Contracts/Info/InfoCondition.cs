namespace Crux.Contracts.Info;

/// <summary>Holds if a key was last written at a given revision.</summary>
/// <param name="Revision">0 means that the key must not exist.</param>
public sealed record InfoCondition(string Key, long Revision);
