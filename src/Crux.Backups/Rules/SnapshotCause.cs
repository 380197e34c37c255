namespace Crux.Backups.Rules;

/// <summary>Why a snapshot is taken. That decides how long it stays.</summary>
internal enum SnapshotCause
{
    /// <summary>It counts towards <c>keep</c>.</summary>
    Schedule,

    /// <summary>See <see cref="Snapshot.IsManual"/>.</summary>
    Command,

    /// <summary>See <see cref="Snapshot.IsExtra"/>.</summary>
    Extra,
}
