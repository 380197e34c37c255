using Google.Protobuf;

namespace Crux.Backups.Rules;

/// <summary>What <c>crux backup status</c> shows, and what <c>crux status</c> warns of.</summary>
internal static class StateRules
{
    private const int MaxNamed = 5;

    public static PartState Describe(Subject subject, PartRecord? record, long nowMs)
    {
        record ??= new() { SinceUnixMs = nowMs };
        return new PartState
        {
            Subject = subject.Name,
            Volumes = { subject.Volumes },
            State = ScheduleRules.StateOf(subject.Settings, record, nowMs),
            Newest = record.Newest,
            Count = record.Count,
            Schedule = subject.Settings.Schedule?.ToString() ?? "",
            DueUnixMs = ScheduleRules.DueOf(subject.Settings, record, nowMs) ?? 0,
            Problem = record.Problem,
            Note = record.Note,
            Node = subject.Node,
            NodeId = subject.Volumes.Count == 0 ? ByteString.Empty : ByteString.CopyFrom(subject.NodeId.ToArray()),
        };
    }

    public static IEnumerable<BackupTrouble> TroublesOf(
        IReadOnlyCollection<PartState> parts,
        bool hasTarget,
        long nowMs
    )
    {
        if (!hasTarget)
        {
            if (parts.Where(part => part.Schedule.Length > 0).ToList() is [_, ..] scheduled)
                yield return Trouble(
                    "backup-target",
                    $"No snapshot is taken of {NamesOf(scheduled)}.",
                    TargetStore.NoTarget
                );
            if (parts.Where(part => part.State == PartStates.Unscheduled).ToList() is [_, ..] others)
            {
                const string Advice =
                    "Run 'crux backup target set URL', or add 'snapshot never' where the data needs none.";
                yield return new(Trouble("backup-none", $"The data of {NamesOf(others)} has no backup.", Advice))
                {
                    IsHint = true,
                };
            }
            yield break;
        }
        foreach (var part in parts)
        {
            var name = part.Subject == BackupKeys.Site ? "the site" : part.Subject;
            var newest = part.Newest is null
                ? "It has no snapshot."
                : $"Its newest snapshot is {Age(nowMs - part.Newest.UnixMs)} old.";
            var again = part.Subject == BackupKeys.Site ? "crux backup now" : $"crux volume snapshot {part.Subject}";
            var service =
                part.Subject == BackupKeys.Site ? "" : part.Subject[..Math.Max(0, part.Subject.LastIndexOf('.'))];
            if (part.State == PartStates.Failed)
                yield return Trouble(
                    "backup-failed",
                    $"The backup of {name} failed. {part.Problem} {newest}",
                    $"Try again with '{again}'.",
                    service
                );
            else if (part.State == PartStates.Late)
                yield return Trouble(
                    "backup-late",
                    $"The backup of {name} is {Age(nowMs - part.DueUnixMs)} late. {newest}",
                    $"Run '{again}'.",
                    service
                );
        }
    }

    /// <summary>Without a target, it is only a hint.</summary>
    public static BackupTrouble? TroubleOf(IReadOnlyCollection<UnprotectedMount> mounts, bool hasTarget)
    {
        const string Advice =
            "End its 'mount' line with 'snapshot' or 'snapshot never'; in a Compose file, give the entry "
            + "'x-crux: snapshot' or 'x-crux: no-snapshot'. Crux can't save a shared mount, or one of a service with 'on'.";
        var names = Brief([.. mounts.Select(it => $"{it.Path} of {it.Service}")]);
        return mounts.Count == 0
            ? null
            : new(Trouble("backup-unprotected", $"These writable mounts are unprotected: {names}.", Advice))
            {
                IsHint = !hasTarget,
            };
    }

    public static BackupTrouble Trouble(string code, string text, string advice, string service = "") =>
        new()
        {
            Code = code,
            Text = text,
            Advice = advice,
            Service = service,
        };

    private static string NamesOf(List<PartState> parts) => Brief(parts.ConvertAll(part => part.Subject));

    private static string Brief(List<string> names) =>
        string.Join(", ", names.Take(MaxNamed)) + (names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "");

    private static string Age(long ms) =>
        TimeSpan.FromMilliseconds(Math.Max(0, ms)) switch
        {
            { TotalMinutes: < 2 } age => $"{age.TotalSeconds:0} s",
            { TotalHours: < 2 } age => $"{age.TotalMinutes:0} min",
            { TotalDays: < 2 } age => $"{age.TotalHours:0} h",
            var age => $"{age.TotalDays:0} days",
        };
}
