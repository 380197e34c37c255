using Crux.Monitoring.Alerts.Rules;
using Crux.Monitoring.Alerts.Sending;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Services.Operator;
using Crux.Store.Secrets;

namespace Crux.Monitoring.Alerts.Hosting;

/// <summary>Runs the <see cref="AlertMachine"/> on the sender, and keeps its ledger on the other voters.</summary>
/// <remarks>
/// Thread-safe. The sender is the leader. Without one, it is the first of the voters that still reach each other,
/// so each part of a divided flock has one.
/// </remarks>
internal sealed class AlertDriver(NodeContext node, ReceiverCache receivers, SignSource signs, AlertSender sender)
{
    /// <summary>A look waits for so many times its cost, so that it takes at most 5% of a core in a large flock.</summary>
    private const int PauseFactor = 20;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1),
        LongestPause = TimeSpan.FromSeconds(4),
        PeerLimit = TimeSpan.FromSeconds(2);

    /// <summary>How often the systems are asked for their findings, and an unchanged ledger is shared.</summary>
    private static readonly TimeSpan SlowPeriod = TimeSpan.FromSeconds(15);

    /// <summary>A node that starts may not have met the others yet. Until this is over, it sends only as their leader.</summary>
    private static readonly TimeSpan StartGrace = TimeSpan.FromMinutes(2);

    private readonly string _path = Path.Combine(node.FlockDirectory, "alerts", "ledger");
    private readonly AlertReporter _reporter = new(node.Loggers);
    private readonly Lock _gate = new();
    private readonly Wakeup _wakeup = new(node.Clock.Time);
    private readonly List<Task> _deliveries = [];
    private AlertMachine _machine = new(new() { Version = AlertMachine.Version });
    private Task<IReadOnlyList<Finding>>? _asking;
    private IReadOnlyList<Finding>? _findings;
    private Instant _askAt,
        _shareAt,
        _mayStandInAt;
    private long _sharedRevision = -1;
    private bool _isSender;

    private long NowUnixMs => node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private bool IsLeader => node.View.Current is { Grade: LeaderGrade.Fenced } view && view.Leader == view.Self;

    public AlertLedger CopyLedger()
    {
        lock (_gate)
            return _machine.Ledger.Clone();
    }

    /// <summary>The receivers that have taken nothing for so long, each with the reason.</summary>
    public List<(string Name, string Failure)> ListFailing(TimeSpan time)
    {
        lock (_gate)
            return
            [
                .. from receiver in receivers.Current.Receivers
                let log = _machine.Ledger.Receivers.GetValueOrDefault(receiver.Reference)
                where log?.FailingUnixMs > 0 && NowUnixMs - log.FailingUnixMs >= time.TotalMilliseconds
                select (receiver.Name, log.Failure),
            ];
    }

    /// <summary>A voter's side of sharing.</summary>
    public ShareReply Receive(AlertLedger shared)
    {
        lock (_gate)
        {
            var own = _machine.Ledger;
            var (kept, returned) =
                shared.Version != AlertMachine.Version ? (own, null)
                // A node that was cut off has not seen this leader yet. Its ledger must not take the place of the leader's.
                : IsLeader && _isSender ? (Ledgers.Merge(own, shared), null)
                : Ledgers.Receive(own, shared);
            if (!kept.Equals(_machine.Ledger))
                CacheFile.Write(_path, _machine.Ledger = kept);
            return new() { Ledger = returned?.Clone(), CanSend = MayStandIn() };
        }
    }

    /// <summary>Notes that a receiver has taken a test, so that an old failure is not shown any more.</summary>
    public void NoteTested(Receiver receiver)
    {
        lock (_gate)
        {
            var log = _machine.Ledger.Receivers[receiver.Reference] = _machine.Ledger.Receivers.GetValueOrDefault(
                receiver.Reference
            ) ?? new();
            log.DeliveredUnixMs = NowUnixMs;
            log.Failure = "";
            log.FailingUnixMs = 0;
            _machine.Ledger.Revision++;
        }
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        lock (_gate)
        {
            _mayStandInAt = node.Clock.Now() + StartGrace;
            if (
                CacheFile.Read(_path, AlertLedger.Parser) is { Version: AlertMachine.Version } stored
                && stored.Revision > _machine.Ledger.Revision
            )
                _machine.Ledger = stored;
        }
        try
        {
            while (true)
            {
                var began = node.Clock.Now();
                await TryStepAsync(stopping);
                var pause = PauseFactor * (node.Clock.Now() - began);
                await _wakeup.WaitAsync(
                    TimeSpan.FromTicks(Math.Clamp(pause.Ticks, Period.Ticks, LongestPause.Ticks)),
                    stopping
                );
            }
        }
        finally
        {
            await Task.WhenAll([.. _deliveries, _asking ?? Task.CompletedTask])
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private bool MayStandIn() => receivers.Current.Urls.Count > 0 && node.Clock.Now() >= _mayStandInAt;

    // A fault in one look must neither stop the daemon nor end all alerts. While it lasts, no heartbeat is called.
    private async Task TryStepAsync(CancellationToken stopping)
    {
        try
        {
            await StepAsync(stopping);
        }
        catch (Exception problem) when (!stopping.IsCancellationRequested)
        {
            _reporter.LookFailed(problem);
            await Task.Delay(SlowPeriod, node.Clock.Time, stopping);
        }
    }

    private async Task StepAsync(CancellationToken stopping)
    {
        var (view, stored) = (node.View.Current, receivers.Current);
        // A node that has seen a leader has met the others.
        if (view.Grade == LeaderGrade.Fenced)
            _mayStandInAt = default;
        var isCandidate =
            stored.Receivers.Count > 0 && (IsLeader || (view.Grade != LeaderGrade.Fenced && MayStandIn()));
        // A new sender first learns what the others have sent. Without a leader, that also shows whether another comes first.
        var isSender = isCandidate && ((IsLeader && _isSender) || await ShareAsync(stopping) || IsLeader);
        if (isSender != _isSender)
            Switch(isSender);
        if (!isSender)
            return;
        var seen = await signs.ObserveAsync(PollFindings(stopping), stopping);
        List<AlertMessage> messages = [];
        Change(machine =>
        {
            machine.KeepReceivers(stored.Receivers.Select(it => it.Reference));
            machine.Observe(seen, node.Clock.Now(), NowUnixMs);
            messages = machine.TakeMessages(receivers.UsableOf(stored), node.Clock.Now(), NowUnixMs);
        });
        _deliveries.RemoveAll(it => it.IsCompleted);
        _deliveries.AddRange(messages.Select(it => DeliverAsync(it, stored.Urls[it.Receiver.Reference], stopping)));
        if (_machine.Ledger.Revision != _sharedRevision || node.Clock.Now() >= _shareAt)
            await ShareAsync(stopping);
    }

    private void Switch(bool isSender)
    {
        _isSender = isSender;
        _findings = null;
        _askAt = default;
        // The timers of an earlier time as the sender say nothing of now.
        lock (_gate)
            _machine = new(_machine.Ledger);
    }

    private IReadOnlyList<Finding>? PollFindings(CancellationToken stopping)
    {
        if (_asking is { IsCompleted: true } done)
        {
            _findings = done.IsCompletedSuccessfully ? done.Result : _findings;
            _asking = null;
        }
        if (_asking is null && node.Clock.Now() >= _askAt)
        {
            _askAt = node.Clock.Now() + SlowPeriod;
            _asking = signs.AskSystemsAsync(stopping);
        }
        return _findings;
    }

    private void Change(Action<AlertMachine> change)
    {
        lock (_gate)
        {
            var before = _machine.Ledger.Revision;
            change(_machine);
            var isChanged = _machine.Ledger.Revision != before;
            _machine.Ledger.WithoutLeader = !IsLeader && (_machine.Ledger.WithoutLeader || isChanged);
            if (isChanged)
                CacheFile.Write(_path, _machine.Ledger);
        }
    }

    private async Task DeliverAsync(AlertMessage message, string url, CancellationToken stopping)
    {
        var delivery = await sender.SendAsync(message, url, stopping);
        if (stopping.IsCancellationRequested && delivery.Failure is not null)
            return;
        var receiver = message.Receiver;
        Change(machine =>
        {
            if (
                delivery.Failure is { } failure
                && failure != machine.Ledger.Receivers.GetValueOrDefault(receiver.Reference)?.Failure
            )
                _reporter.AlertNotSent(receiver.Name, failure);
            machine.Finish(message, delivery, node.Clock.Now(), NowUnixMs);
        });
        if (delivery.Failure is null && message.HasNews && receiver.Type != ReceiverType.Heartbeat)
            _reporter.AlertSent(receiver.Name, message.Raised.Count, message.Ended.Count);
        // The sooner the voters know, the less a new sender repeats.
        _wakeup.Set();
    }

    /// <summary>Returns whether this node is the first of those that can send.</summary>
    private async Task<bool> ShareAsync(CancellationToken stopping)
    {
        var (view, ledger) = (node.View.Current, CopyLedger());
        _sharedRevision = ledger.Revision;
        _shareAt = node.Clock.Now() + SlowPeriod;
        var voters = SystemSecrets.HoldersIn(view).Where(id => id != view.Self).Select(view.Find).OfType<Member>();
        var replies = await Task.WhenAll(
            voters
                .Where(it => it.Status == MemberStatus.Alive)
                .Select(async it => (it.Id, Reply: await TryShareAsync(it, ledger, stopping)))
        );
        foreach (var returned in replies.Select(it => it.Reply?.Ledger).OfType<AlertLedger>())
        {
            lock (_gate)
                CacheFile.Write(_path, _machine.Ledger = Ledgers.Merge(_machine.Ledger, returned));
        }
        return !replies.Any(it => it.Reply is { CanSend: true } && it.Id.CompareTo(view.Self) < 0);
    }

    private async Task<ShareReply?> TryShareAsync(Member voter, AlertLedger ledger, CancellationToken stopping)
    {
        try
        {
            var client = new AlertPeers.AlertPeersClient(node.Peers.Connect(voter));
            return await client.ShareAsync(ledger, deadline: DateTime.UtcNow + PeerLimit, cancellationToken: stopping);
        }
        catch (Exception problem) when (CallFault.IsOfNetwork(problem) && !stopping.IsCancellationRequested)
        {
            return null;
        }
    }
}
