using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Replicas;

/// <summary>The three loops that follow DRBD.</summary>
/// <remarks>One reads its states at each event, and never waits for a program. One tends the copies, and one watches the clock.</remarks>
internal sealed class ReplicaWatch(Action<string> log) : IDisposable
{
    /// <summary>While a copy is frozen, its users are paused again and again, in case something has let them go on.</summary>
    private const int FrozenPeriodMs = 50;

    /// <summary>Free space and the progress of a resync have no events.</summary>
    private const int PeriodMs = 1_000;

    /// <summary>Between two looks for newly installed programs.</summary>
    private const int SupportPeriodMs = 5_000;

    private readonly BootAlarm _observer = new(),
        _tender = new();
    private DrbdEvents? _events;
    private Thread? _wakeWatch;
    private long _listenAtMs;
    private string _lastProblem = "";

    public void Wake() => _observer.Wake();

    public void Observe(ReplicaTable table, CancellationToken stopping)
    {
        using var registration = stopping.Register(Wake);
        while (!stopping.IsCancellationRequested)
        {
            var isFrozen = false;
            Try(() => isFrozen = table.Observe());
            var hasCopies = table.Views.Count > 0;
            if (hasCopies && _wakeWatch is null)
                _wakeWatch = LauncherHost.Background(() => WatchForWaking(table, stopping));
            Try(() => Listen(hasCopies));
            // Without events, a freeze must still be seen at once.
            var periodMs = isFrozen || _events is null ? FrozenPeriodMs : PeriodMs;
            var untilMs = hasCopies ? Libc.BootMs + periodMs : long.MaxValue;
            if (hasCopies && table.HasUrgentWork)
                _tender.Wake();
            if (_events is null)
                _observer.Wait(untilMs);
            else if (_observer.Wait(untilMs, _events.Descriptor).Contains(_events.Descriptor) && !_events.TrySkip())
                Listen(isWanted: false);
        }
        Listen(isWanted: false);
    }

    public void Tend(ReplicaTable table, CancellationToken stopping)
    {
        using var registration = stopping.Register(_tender.Wake);
        while (!stopping.IsCancellationRequested)
        {
            _tender.Wait(Libc.BootMs + (table.Views.Count > 0 ? PeriodMs : SupportPeriodMs));
            if (!table.CanReplicate)
                Try(() => table.FindSupport());
            Try(table.Tend);
        }
    }

    public void Dispose()
    {
        _observer.Dispose();
        _tender.Dispose();
    }

    // When the machine wakes from a pause, this must run before the instances do. So it shares no lock with work on the copies.
    private void WatchForWaking(ReplicaTable table, CancellationToken stopping)
    {
        ThreadNice.TryRunFirst();
        using var alarm = new BootAlarm();
        var doubt = new WakeDoubt(Libc.BootMs);
        for (IReadOnlyList<string> doubted = []; !stopping.IsCancellationRequested; alarm.Wait(doubt.NextLookMs))
        {
            var before = doubted;
            doubted = doubt.Look(Libc.BootMs, table.Views);
            if (before.Count + doubted.Count == 0)
                continue;
            // First the frozen ones, so that no instance runs between the two reasons.
            if (doubted.Count < before.Count)
                Try(() => table.Observe());
            Try(() => table.Gate.Doubt(doubted));
            if (before.Count == 0)
                log($"The machine has stood still. Paused the users of {string.Join(", ", doubted)} for a moment.");
        }
    }

    private void Listen(bool isWanted)
    {
        if (!isWanted)
        {
            _events?.Dispose();
            _events = null;
        }
        else if (_events is null && Libc.BootMs >= _listenAtMs)
        {
            _listenAtMs = Libc.BootMs + SupportPeriodMs;
            _events = new();
        }
    }

    private void Try(Action work)
    {
        try
        {
            work();
        }
        catch (Exception problem) when (problem is not OutOfMemoryException)
        {
            // No copy may end the launcher: it enforces leases.
            if (Interlocked.Exchange(ref _lastProblem, problem.Message) != problem.Message)
                log($"Can't look after the copies of volumes: {problem.Message}");
        }
    }
}
