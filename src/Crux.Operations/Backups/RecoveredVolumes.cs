using Crux.Backups;

namespace Crux.Operations.Backups;

/// <summary>A snapshot that was restored, the instance that has its data, and its node.</summary>
public sealed record RecoveredVolumes(Snapshot Snapshot, string Owner, string Node);
