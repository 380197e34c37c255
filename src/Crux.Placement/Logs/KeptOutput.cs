namespace Crux.Placement.Logs;

/// <summary>What the archive has of one instance.</summary>
/// <param name="Files">The oldest first; at least one.</param>
/// <param name="Next">The launcher's offset at which it ends; null until the last file has been scanned.</param>
internal sealed record KeptOutput(IReadOnlyList<KeptFile> Files, long? Next);
