namespace Crux.Monitoring.Alerts.Rules;

/// <summary>Finds what one receiver has yet to be told. It does no IO.</summary>
/// <param name="isAway">Whether an open alert's problem is not seen at the moment.</param>
internal sealed class ReceiverNews(AlertLedger ledger, Receiver receiver, ReceiverLog log, Func<string, bool> isAway)
{
    /// <summary>What begins later than this after its cause is news by itself: a node may stay lost for weeks.</summary>
    private static readonly TimeSpan CauseWindow = TimeSpan.FromMinutes(10);

    public static Told LevelOf(Alert alert) => alert.Problem.Critical ? Told.Critical : Told.Warning;

    public AlertMessage Compose()
    {
        var visible = ledger
            .Alerts.Values.Where(IsVisible)
            .OrderBy(it => it.Problem.Key, StringComparer.Ordinal)
            .Select(it => it.Clone())
            .ToList();
        var open = visible.FindAll(it => it is { EndedUnixMs: 0, HealedUnixMs: 0 });
        // One that has gone for now waits until it is back or has ended. Otherwise the end of its cause would send it.
        // One that flaps may never stay for as long as a message takes.
        var untold = open.FindAll(it => ToldOf(it) < LevelOf(it) && (it.Flaps || !isAway(it.Problem.Key)));
        var raised = untold.FindAll(it => !IsSideEffect(it, cause => cause.EndedUnixMs == 0 && ToldOf(cause) > 0));
        return new(receiver, raised, visible.FindAll(HasUntoldEnd), open);
    }

    private bool IsVisible(Alert alert) => AlertKinds.Matches(receiver.Filter, alert.Problem);

    private Told ToldOf(Alert alert) => log.Told.GetValueOrDefault(alert.Problem.Key);

    private bool HasUntoldEnd(Alert alert) =>
        alert.EndedUnixMs > 0
        && ToldOf(alert) switch
        {
            Told.Ended => false,
            Told.Nothing => alert.EndedUnixMs > Math.Max(receiver.AddedUnixMs, receiver.MutedUntilUnixMs)
                && !IsSideEffect(alert, _ => true),
            // Its end is told with that of its cause.
            _ => !IsSideEffect(alert, cause => cause.EndedUnixMs == 0),
        };

    // Something that does not serve at all is always worth a message. But one loss of most voters shows twice, first in the store.
    private static string[] CausesOf(Problem problem) =>
        problem switch
        {
            { Kind: AlertKinds.NoLeader } => [AlertKinds.KeyOf(AlertKinds.NoMajority, "")],
            { Critical: true } => [],
            _ => [.. problem.Causes],
        };

    private bool IsSideEffect(Alert alert, Func<Alert, bool> counts) =>
        CausesOf(alert.Problem)
            .Any(key =>
                ledger.Alerts.GetValueOrDefault(key) is { } cause
                && IsVisible(cause)
                && Math.Abs(alert.SinceUnixMs - cause.SinceUnixMs) < CauseWindow.TotalMilliseconds
                && counts(cause)
            );
}
