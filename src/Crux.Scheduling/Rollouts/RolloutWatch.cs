using Crux.Khan.Model;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Rollouts;

/// <summary>Says when the new version has been watched for long enough, after all its instances serve.</summary>
/// <remarks>
/// Checks find a hang only later. So the watch goes on until each instance has begun a further check, and then until none of those is
/// late or has failed. A node reports only such checks, so a healthy instance changes no report.
/// </remarks>
internal sealed class RolloutWatch
{
    private static readonly TimeSpan DefaultCheckPeriod = TimeSpan.FromSeconds(5);

    /// <summary>The watch does not wait for the next check of a longer period.</summary>
    private static readonly TimeSpan MaxCheckPeriod = TimeSpan.FromSeconds(30);

    /// <summary>A node calls a check late after a second, and then has to report that.</summary>
    private static readonly TimeSpan ReportTime = TimeSpan.FromSeconds(1.5);

    /// <summary>Two checks that get no answer take less. After it, an instance that still serves is taken as healthy.</summary>
    private static readonly TimeSpan MaxSuspicion = TimeSpan.FromSeconds(30);

    private (Instant Since, int Restarts)? _whole;

    /// <summary>The instances that have been suspect since the time ended; null before that.</summary>
    private HashSet<string>? _suspects;

    /// <summary>The time counts while all instances serve, and begins again with a crash.</summary>
    /// <param name="isGuarded">Without a way back there is nothing to watch for.</param>
    public Instant EndsAt(ServiceFacts facts, bool isGuarded, bool isComplete, Instant now)
    {
        var restarts = facts.Instances.Sum(instance => instance.Report?.Status.Restarts ?? 0);
        if (!isComplete || _whole?.Restarts != restarts)
            (_whole, _suspects) = (isComplete ? (now, restarts) : null, null);
        if (_whole is not { Since: var since })
            return Instant.Never;
        if (!isGuarded || facts.Instances.Count == 0 || facts.Policy.Watch == TimeSpan.Zero)
            return since;
        var end = since + facts.Policy.Watch + TimeToNextCheck(facts.Plan.Service.Program.Check);
        if (now < end)
            return end;
        var suspects = facts
            .Instances.Where(it => it.Report is { Status.Suspect: true })
            .Select(it => it.Assignment.Id);
        _suspects = [.. suspects.Where(id => _suspects?.Contains(id) != false)];
        return _suspects.Count == 0 ? end : end + MaxSuspicion;
    }

    private static TimeSpan TimeToNextCheck(HealthCheck? check) =>
        check is null || check.Period > MaxCheckPeriod
            ? TimeSpan.Zero
            : (check.Period > TimeSpan.Zero ? check.Period : DefaultCheckPeriod) + ReportTime;
}
