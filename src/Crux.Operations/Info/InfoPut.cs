namespace Crux.Operations.Info;

/// <summary>A value to store: a text, or else the bytes of a file.</summary>
public sealed record InfoPut(InfoWriteTarget Target, string? Value, string? Path = null);
