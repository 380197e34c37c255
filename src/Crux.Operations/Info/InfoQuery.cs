namespace Crux.Operations.Info;

/// <summary>A key of group info to read.</summary>
/// <param name="OutPath">A file that gets the value's exact bytes.</param>
public sealed record InfoQuery(string Key, string? OutPath = null);
