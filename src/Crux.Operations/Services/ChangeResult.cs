namespace Crux.Operations.Services;

/// <summary>A change of intent that was stored.</summary>
/// <param name="Waited">Null if the operation did not wait.</param>
public sealed record ChangeResult(bool Changed, long Revision, WaitResult? Waited = null);
