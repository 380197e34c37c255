namespace Crux.Operations.Services;

/// <summary>An expected node that is not connected to proctor.</summary>
public sealed record AbsentNodeJson(string Name, string Id, bool Awaited);
