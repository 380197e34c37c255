namespace Crux.Monitoring.Alerts.Rules;

/// <summary>Decides which problems are alerts, and what each receiver is told when. It does no IO.</summary>
/// <remarks>
/// It queues no messages. Each one is the difference between the alerts and what its receiver has been told,
/// so a receiver that was away gets one message, and another node can go on with only the ledger.
/// </remarks>
public sealed class AlertMachine(AlertLedger ledger)
{
    public const uint Version = 1;

    /// <summary>Beyond this many, ended alerts are forgotten early, and then no further one is raised until there is room.</summary>
    private const int MaxAlerts = 3_000;

    /// <summary>Beyond this many, the oldest of the alerts that have come back are forgotten early.</summary>
    private const int MaxEarlier = 500;

    /// <summary>A receiver that is away for longer does not learn of an alert that came and went.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromDays(1);

    /// <summary>An alert that comes back within this time flaps, and ends only after <see cref="FlapClearance"/>.</summary>
    private static readonly TimeSpan FlapWindow = TimeSpan.FromMinutes(15),
        FlapClearance = TimeSpan.FromMinutes(10);

    private readonly GraceBook _graces = new();
    private readonly ReturnBook _returns = new();
    private readonly Dictionary<string, ReceiverPace> _paces = [];

    /// <summary>Since when the problem of an open alert has only been recovering. If it then ends, it has ended at that time.</summary>
    private readonly Dictionary<string, long> _recovering = [];

    /// <summary>The machine changes it in place.</summary>
    public AlertLedger Ledger { get; set; } = ledger;

    /// <summary>Raises and ends alerts.</summary>
    public void Observe(Observation seen, Instant now, long unixMs)
    {
        var open = Ledger.Alerts.Where(it => it.Value.EndedUnixMs == 0).Select(it => it.Key).ToHashSet();
        _graces.Advance(seen, open, now);
        _returns.Advance(seen, open, _graces.IsOver, now);
        _recovering.Keys.Except(open).ToList().ForEach(ended => _recovering.Remove(ended));
        foreach (var key in open.Order(StringComparer.Ordinal))
            Review(Ledger.Alerts[key], seen, unixMs);
        Forget(unixMs);
        foreach (var problem in FindDue(seen, open))
            Raise(problem, unixMs);
    }

    /// <summary>The messages to send now. Report each with <see cref="Finish"/>; until then its receiver gets no other.</summary>
    public List<AlertMessage> TakeMessages(IReadOnlyList<Receiver> receivers, Instant now, long unixMs)
    {
        var references = receivers.Select(it => it.Reference).ToHashSet();
        _paces.Keys.Except(references).ToList().ForEach(gone => _paces.Remove(gone));
        List<AlertMessage> messages = [];
        foreach (var receiver in receivers)
        {
            var pace = _paces[receiver.Reference] = _paces.GetValueOrDefault(receiver.Reference) ?? new();
            if (!pace.IsFree(now))
                continue;
            var log = Ledger.Receivers.GetValueOrDefault(receiver.Reference) ?? new();
            var message = new ReceiverNews(Ledger, receiver, log, key => _graces.AbsenceOf(key) is not null).Compose();
            if (pace.TryBegin(message, isMuted: unixMs < receiver.MutedUntilUnixMs, now))
                messages.Add(message);
        }
        return messages;
    }

    /// <summary>Drops the logs of all but these receivers.</summary>
    public void KeepReceivers(IEnumerable<string> references) =>
        Ledger.Receivers.Keys.Except(references).ToList().ForEach(gone => Ledger.Receivers.Remove(gone));

    public void Finish(AlertMessage message, Delivery delivery, Instant now, long unixMs)
    {
        var reference = message.Receiver.Reference;
        _paces.GetValueOrDefault(reference)?.Finish(message, delivery, now);
        var log = Ledger.Receivers[reference] = Ledger.Receivers.GetValueOrDefault(reference) ?? new();
        if (delivery.Failure is { } failure)
        {
            if (log.Failure == failure)
                return;
            log.Failure = failure;
            log.FailingUnixMs = log.FailingUnixMs > 0 ? log.FailingUnixMs : unixMs;
            Ledger.Revision++;
            return;
        }
        log.Failure = "";
        log.FailingUnixMs = 0;
        log.DeliveredUnixMs = unixMs;
        foreach (var alert in message.Raised.Concat(message.Ended))
        {
            // It may have been forgotten, or have come back, while the message was on its way.
            if (Ledger.Alerts.GetValueOrDefault(alert.Problem.Key) is not { } current)
                continue;
            log.Told[alert.Problem.Key] =
                alert.EndedUnixMs == 0 ? ReceiverNews.LevelOf(alert)
                : current.EndedUnixMs == 0 ? Told.Nothing
                : Told.Ended;
        }
        Ledger.Revision++;
    }

    private void Review(Alert alert, Observation seen, long unixMs)
    {
        var key = alert.Problem.Key;
        if (seen.Find(key) is not { } problem)
        {
            if (_graces.AbsenceOf(key) is not { } away || away < GraceBook.Clearance)
                return;
            var healed = _recovering.GetValueOrDefault(key, unixMs - (long)away.TotalMilliseconds);
            if (alert.HealedUnixMs == 0)
                SetHealed(alert, Math.Max(healed, alert.RaisedUnixMs));
            if (alert.Flaps && away < FlapClearance)
                return;
            // After 'crux node forget', the usual message of the end would say that the machine is back.
            if (alert.Problem.Kind == AlertKinds.NodeLost && !seen.IsMember(alert.Problem.Subject))
                alert.Problem.Text = $"{alert.Problem.Subject} is not back, but the scheduler no longer expects it.";
            End(alert);
            return;
        }
        if (alert.HealedUnixMs > 0)
            SetHealed(alert, 0);
        if (problem.Recovering)
        {
            _recovering.TryAdd(key, unixMs);
            return;
        }
        _recovering.Remove(key);
        if (!alert.Problem.Critical && _graces.IsCritical(key))
        {
            alert.Problem = problem;
            Ledger.Revision++;
        }
        else if (problem.Critical == alert.Problem.Critical && problem.Excuse == alert.Problem.Excuse)
        {
            // The newest words, unless they only tell that it is being mended. Its causes stay those that it began with.
            alert.Problem.Text = problem.Text;
        }
    }

    private void SetHealed(Alert alert, long unixMs)
    {
        alert.HealedUnixMs = unixMs;
        Ledger.Revision++;
    }

    private void End(Alert alert)
    {
        alert.EndedUnixMs = alert.HealedUnixMs;
        Ledger.Revision++;
    }

    /// <summary>The problems whose grace is over, and with them those of the same cause, so that one message has all.</summary>
    private List<Problem> FindDue(Observation seen, HashSet<string> open)
    {
        var waiting = seen.Problems.Where(it => !open.Contains(it.Key) && it.Kind != AlertKinds.NodeDrained).ToList();
        var due = waiting.FindAll(it => _graces.HasOutlasted(it) || _returns.KeepsReturning(it));
        if (due.Count == 0)
            return due;
        // A cause that has an excuse comes along only if its effect has outlasted the same excuse.
        var causes = due.SelectMany(it => it.Causes.Select(key => (key, seen.ExcuseOf(it)))).ToHashSet();
        var unexcused = waiting.Except(due).Where(it => seen.ExcuseOf(it) == Excuse.None).ToList();
        due.AddRange(waiting.Where(it => IsCause(it.Key, seen.ExcuseOf(it))));
        // The nodes of one failure are not noticed in the same instant.
        if (due.Exists(it => it.Kind == AlertKinds.NodeLost))
            due.AddRange(unexcused.Where(it => it.Kind == AlertKinds.NodeLost));
        var keys = due.Select(it => it.Key).ToHashSet();
        return [.. due.Concat(unexcused.Where(it => it.Causes.Any(keys.Contains))).DistinctBy(it => it.Key)];

        bool IsCause(string key, Excuse excuse) =>
            causes.Contains((key, excuse)) || (excuse == Excuse.None && causes.Contains((key, Excuse.Changing)));
    }

    private void Raise(Problem problem, long unixMs)
    {
        var earlier = Ledger.Alerts.GetValueOrDefault(problem.Key);
        if (earlier is null && Ledger.Alerts.Count >= MaxAlerts)
            return;
        if (earlier is not null)
            Ledger.Earlier.Add(earlier);
        var keepsReturning = _returns.KeepsReturning(problem);
        if (keepsReturning)
            problem = new(problem)
            {
                Advice =
                    $"That has happened {ReturnBook.Limit} times in {ReturnBook.Window.TotalHours} hours. {problem.Advice}",
            };
        Ledger.Alerts[problem.Key] = new()
        {
            Problem = problem,
            SinceUnixMs = unixMs - (long)_graces.AgeOf(problem.Key).TotalMilliseconds,
            RaisedUnixMs = unixMs,
            Flaps = keepsReturning || unixMs - earlier?.EndedUnixMs < FlapWindow.TotalMilliseconds,
        };
        // For a receiver that was not told of its end, it has never ended.
        foreach (var log in Ledger.Receivers.Values.Where(it => it.Told.GetValueOrDefault(problem.Key) == Told.Ended))
            log.Told.Remove(problem.Key);
        Ledger.Revision++;
    }

    private static bool IsOld(Alert ended, long unixMs) => unixMs - ended.EndedUnixMs > Memory.TotalMilliseconds;

    private void Forget(long unixMs)
    {
        while (Ledger.Earlier is [var first, ..] && (Ledger.Earlier.Count > MaxEarlier || IsOld(first, unixMs)))
        {
            Ledger.Earlier.RemoveAt(0);
            Ledger.Revision++;
        }
        var ended = Ledger.Alerts.Values.Where(it => it.EndedUnixMs > 0).OrderBy(it => it.EndedUnixMs).ToList();
        var old = ended.Count(it => IsOld(it, unixMs));
        foreach (var alert in ended.Take(Math.Max(old, Ledger.Alerts.Count - (MaxAlerts * 2 / 3))))
        {
            Ledger.Alerts.Remove(alert.Problem.Key);
            foreach (var log in Ledger.Receivers.Values)
                log.Told.Remove(alert.Problem.Key);
            Ledger.Revision++;
        }
    }
}
