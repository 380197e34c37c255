namespace Crux.Operations.Info;

/// <summary>The key that a write changes, and on which condition.</summary>
/// <param name="Revision">The one at which it must have been written last; 0 if it must not exist.</param>
/// <param name="IsForced">Whether it may be a key that belongs to Crux.</param>
public sealed record InfoWriteTarget(string Key, long? Revision = null, bool IsForced = false);
