namespace Crux.Store.Tests.Simulation;

/// <summary>One finished call on one key, as its client saw it.</summary>
/// <param name="Start">A counter that orders the starts and ends of all calls.</param>
/// <param name="Value">What was read or written; null for a missing key or a delete.</param>
/// <param name="Revision">A read: the key's revision, or 0. A write: the store's revision after it.</param>
/// <param name="IfRevision">The condition of a write, if it has one.</param>
internal sealed record Operation(
    string Key,
    long Start,
    long End,
    bool IsWrite,
    string? Value,
    long Revision,
    long? IfRevision = null,
    bool Succeeded = true
);
