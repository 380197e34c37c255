namespace Crux.Contracts.Info;

/// <summary>A put or a delete.</summary>
/// <param name="Value">Null deletes the key.</param>
public sealed record InfoWrite(string Key, byte[]? Value);
