using System.Diagnostics.Metrics;
using Crux.Backups.Rules;

namespace Crux.Backups.Operations;

/// <summary>The leader's instruments. Their names are a contract: see docs/guides/backup.md.</summary>
internal sealed class BackupMetrics : IDisposable
{
    private readonly Meter _meter = new("Crux.Backups");

    /// <param name="read">Returns null unless this node leads.</param>
    public BackupMetrics(Func<BackupState?> read)
    {
        _meter.CreateObservableGauge(
            "crux.backup.age",
            () => AgesOf(read()),
            "s",
            "The age of a subject's newest snapshot."
        );
        _meter.CreateObservableGauge(
            "crux.backup.behind",
            () => BehindOf(read()),
            null,
            "1 if a subject's backup is late or has failed."
        );
    }

    public void Dispose() => _meter.Dispose();

    private static KeyValuePair<string, object?> Tag(string subject) => new("crux.subject", subject);

    private static IEnumerable<Measurement<double>> AgesOf(BackupState? state) =>
        from part in state?.Parts ?? []
        where part.Newest is not null
        select new Measurement<double>((state!.NowUnixMs - part.Newest.UnixMs) / 1e3, Tag(part.Subject));

    private static IEnumerable<Measurement<int>> BehindOf(BackupState? state)
    {
        foreach (var part in (state?.Parts ?? []).Where(part => part.Schedule.Length > 0))
        {
            var isBehind = state!.Target is null || part.State is PartStates.Late or PartStates.Failed;
            yield return new(isBehind ? 1 : 0, Tag(part.Subject));
        }
        if (state?.Target is not null)
            yield return new(
                state.Troubles.Any(trouble => trouble.Code == "backup-damaged") ? 1 : 0,
                Tag(BackupKeys.Verify)
            );
    }
}
