namespace Crux.Operations.Info;

/// <summary>Which changes of group info to follow.</summary>
/// <param name="AfterRevision">Null for the present one.</param>
public sealed record InfoWatchStart(string Prefix, long? AfterRevision = null);
