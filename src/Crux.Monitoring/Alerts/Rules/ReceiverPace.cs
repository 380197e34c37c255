namespace Crux.Monitoring.Alerts.Rules;

/// <summary>Decides when one receiver gets its next message. It does no IO.</summary>
internal sealed class ReceiverPace
{
    /// <summary>How often a heartbeat is called, and how often Alertmanager gets the open alerts again.</summary>
    public static readonly TimeSpan RepeatPeriod = TimeSpan.FromMinutes(1);

    /// <summary>News waits for more of the same failure.</summary>
    private static readonly TimeSpan Gathering = TimeSpan.FromSeconds(2);

    /// <summary>The least times between the messages of one outage. The last one repeats.</summary>
    private static readonly TimeSpan[] Spacings =
    [
        TimeSpan.FromSeconds(30),
        TimeSpan.FromMinutes(2),
        TimeSpan.FromMinutes(5),
    ];

    /// <summary>Urgent news waits only for this time after the last urgent message, and never for a lesser one.</summary>
    private static readonly TimeSpan UrgentSpacing = TimeSpan.FromSeconds(30);

    /// <summary>After so long without a message, the spacings begin anew.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromMinutes(10);

    /// <summary>The pause after a failure doubles from the first to the second. A receiver may ask for up to the third.</summary>
    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(2),
        LongestRetry = TimeSpan.FromMinutes(1),
        LongestRequested = TimeSpan.FromHours(1);

    private bool _isSending;
    private int _streak;
    private TimeSpan _retryPause;
    private Instant _retryAt,
        _newsAt,
        _urgentAt,
        _repeatAt,
        _calmAt;
    private Instant? _newsSince;

    public bool IsFree(Instant now) => !_isSending && now >= _retryAt;

    public bool TryBegin(AlertMessage message, bool isMuted, Instant now)
    {
        _newsSince = message.HasNews && !isMuted ? _newsSince ?? now : null;
        var hasNews = _newsSince is { } since && now >= since + Gathering;
        return _isSending = message.Receiver.Type switch
        {
            // Muted, it must not make the outside service raise its alarm.
            ReceiverType.Heartbeat => now >= _repeatAt && (isMuted || message.Open.Count == 0),
            // It groups and spaces by its own rules, and ends an alert that it is not told of again.
            ReceiverType.Alertmanager => hasNews || (!isMuted && message.Open.Count > 0 && now >= _repeatAt),
            _ => hasNews && (now >= _newsAt || (message.IsUrgent && now >= _urgentAt)),
        };
    }

    public void Finish(AlertMessage message, Delivery delivery, Instant now)
    {
        _isSending = false;
        if (delivery.Failure is not null)
        {
            _retryPause = TimeSpan.FromTicks(Math.Clamp(2 * _retryPause.Ticks, FirstRetry.Ticks, LongestRetry.Ticks));
            _retryAt =
                now
                + TimeSpan.FromTicks(Math.Clamp(delivery.RetryAfter.Ticks, _retryPause.Ticks, LongestRequested.Ticks));
            return;
        }
        _retryPause = TimeSpan.Zero;
        _newsSince = null;
        _repeatAt = now + RepeatPeriod;
        if (message.IsUrgent)
            _urgentAt = now + UrgentSpacing;
        if (now >= _calmAt)
            _streak = 0;
        // When all is over, the next failure is a new one, and is told at once.
        var isOver = message.Open.Count == 0;
        _newsAt = isOver ? now : now + Spacings[_streak];
        _streak = isOver ? 0 : Math.Min(_streak + 1, Spacings.Length - 1);
        _calmAt = now + Calm;
    }
}
