namespace Crux.Contracts.Info;

/// <summary>A key and its value.</summary>
/// <param name="Revision">The revision of the last write to this key; at least 1.</param>
public sealed record InfoEntry(string Key, ReadOnlyMemory<byte> Value, long Revision);
