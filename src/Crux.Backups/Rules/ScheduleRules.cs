using Crux.Khan.Model;

namespace Crux.Backups.Rules;

/// <summary>When a backup is due, and when it is late. Times are wall-clock milliseconds, because schedules are.</summary>
internal static class ScheduleRules
{
    /// <summary>A backup is late when it is still missing this long after its time.</summary>
    public const long GraceMs = 3_600_000;

    /// <summary>After a failure, the next attempt comes after this time, or at the next scheduled one if that is earlier.</summary>
    public const long RetryMs = 1_800_000;

    /// <summary>Extra snapshots of the site are at least this far apart.</summary>
    public const long ExtraPauseMs = 300_000;

    /// <summary>After so many <see cref="PartRecord.CostlyFailures"/>, attempts come only at the scheduled times.</summary>
    private const int MaxCostlyFailures = 3;

    /// <summary>The first scheduled time that no snapshot has followed; null without a schedule.</summary>
    public static long? DueOf(SnapshotSettings settings, PartRecord record, long nowMs)
    {
        var last = record.Newest?.UnixMs ?? record.SinceUnixMs;
        return NextAfter(settings, IsAhead(last, nowMs) ? AttemptOf(record, nowMs) : last);
    }

    public static bool ShouldStart(SnapshotSettings settings, PartRecord record, long nowMs)
    {
        var attempt = AttemptOf(record, nowMs);
        // Otherwise a database that is too large for its limit would be frozen every half hour, to no end.
        if (record is { Problem.Length: > 0, CostlyFailures: >= MaxCostlyFailures })
            return nowMs >= NextAfter(settings, attempt);
        if (record.Problem.Length > 0)
            return NextAfter(settings, attempt) is { } next && nowMs >= Math.Min(next, attempt + RetryMs);
        // The snapshot has the time of its node, which may be behind. That must not start one after the other.
        return nowMs >= DueOf(settings, record, nowMs)
            && (record.Newest is null || nowMs >= NextAfter(settings, attempt));
    }

    /// <summary>For a snapshot that the leader starts. One that only repeats a failed command must cost no other its place.</summary>
    public static SnapshotCause CauseOf(SnapshotSettings settings, PartRecord record, long nowMs) =>
        nowMs >= DueOf(settings, record, nowMs) ? SnapshotCause.Schedule : SnapshotCause.Extra;

    /// <summary>
    /// Whether the site's scheduled snapshot lets those of volumes go first. A restore from it takes none that are newer.
    /// </summary>
    public static bool WaitsForVolumes(SnapshotSettings settings, PartRecord record, long nowMs) =>
        DueOf(settings, record, nowMs) is { } due && nowMs >= due && nowMs < due + (GraceMs / 2);

    /// <summary>Whether a restore from the site's newest snapshot would undo a change of keys or rules, such as a revocation.</summary>
    public static bool NeedsExtra(PartRecord record, ulong accessDigest, long nowMs) =>
        record is { Problem: "", AccessDigest: not 0, Newest: { } newest }
        && record.AccessDigest != accessDigest
        && (!newest.IsExtra || nowMs >= record.AttemptUnixMs + ExtraPauseMs);

    public static string StateOf(SnapshotSettings settings, PartRecord record, long nowMs) =>
        DueOf(settings, record, nowMs) switch
        {
            _ when settings.IsUnwanted => PartStates.Unwanted,
            _ when record.Problem.Length > 0 => PartStates.Failed,
            null => PartStates.Unscheduled,
            var due when nowMs > due + GraceMs => PartStates.Late,
            _ => record.Newest is null ? PartStates.Pending : PartStates.Ok,
        };

    // A time from a clock that had jumped ahead must not end all backups until then.
    private static bool IsAhead(long unixMs, long nowMs) => unixMs > nowMs + GraceMs;

    private static long AttemptOf(PartRecord record, long nowMs) =>
        IsAhead(record.AttemptUnixMs, nowMs) ? 0 : record.AttemptUnixMs;

    // Where the zone is unknown, a backup at another hour is better than none.
    private static long? NextAfter(SnapshotSettings settings, long unixMs) =>
        settings
            .Schedule?.NextAfter(
                DateTimeOffset.FromUnixTimeMilliseconds(unixMs),
                TimeZoneInfo.TryFindSystemTimeZoneById(settings.Schedule.Zone, out var zone) ? zone : TimeZoneInfo.Utc
            )
            ?.ToUnixTimeMilliseconds();
}
