using System.Collections.Immutable;
using Crux.Machines.Flock;
using Crux.Machines.Flock.Durable;
using Crux.Machines.Flock.Events;
using Crux.Node.Confab;
using Crux.Services;
using Microsoft.Extensions.Logging;

namespace Crux.Node.Flock;

/// <summary>
/// Runs one flock machine on one confab: a loop that sleeps until a datagram comes or the machine is due, and publishes what the
/// machine sees. Owns both of them.
/// </summary>
/// <remarks>Everything public is safe from any thread; the machine and the confab are touched by the loop alone.</remarks>
public sealed class FlockDriver : IGroupView, IMembership, IAsyncDisposable
{
    /// <summary>How often a goodbye is sent: one lost datagram must not cost others the seconds that finding out takes.</summary>
    public const int Goodbyes = 3;

    /// <summary>The most datagrams taken before the machine's deadline is looked at again.</summary>
    public const int MaxDatagramsInARow = 256;

    // A starved process needs seconds for a whole row, and its beats must not wait for that.
    private static readonly TimeSpan LongestRow = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan VotersPeriod = TimeSpan.FromSeconds(1);

    // Longer than any datagram of ours, so that an oversized one is seen as such and not as one that was cut to measure.
    private const int BufferBytes = 2048;

    private static readonly TimeSpan BetweenGoodbyes = TimeSpan.FromMilliseconds(20);

    private readonly FlockMachine _machine;
    private readonly IConfab _confab;
    private readonly MonotonicClock _clock;
    private readonly FlockReporter _reporter;
    private readonly FlockDisk _disk;
    private readonly Latest<GroupSnapshot> _snapshots;
    private readonly Precedence? _precedence;
    private readonly FlockNews _news = new();
    private readonly FlockQuestions _questions = new();
    private readonly FlockOutbox _outbox = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _started;
    private volatile Ending _ending;
    private long _dueAt;
    private long _fencedUntil;
    // What the machine had when it was last shown: the voters may change without it.
    private GroupSnapshot _published;
    private Instant _votersDue;
    private Instant? _busySince;
    private (uint Incarnation, ulong Salt) _evictedLife;
    private volatile string? _whyEvicted;

    /// <summary>A driver that does nothing yet; <see cref="Start"/> begins.</summary>
    /// <param name="machine">Made with <paramref name="clock"/>'s time.</param>
    /// <param name="confab">Already open.</param>
    /// <param name="store">Where the machine's memory came from, and where it goes.</param>
    /// <param name="clock">The machine's clock.</param>
    /// <param name="loggers">Takes category <c>Crux.Flock</c>.</param>
    public FlockDriver(FlockMachine machine, IConfab confab, FlockStore store, MonotonicClock clock, ILoggerFactory loggers)
    {
        ArgumentNullException.ThrowIfNull(machine);
        ArgumentNullException.ThrowIfNull(confab);
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(clock);
        (_machine, _confab, _clock) = (machine, confab, clock);
        _dueAt = machine.NextDeadline.Ticks;
        _published = machine.Snapshot;
        _snapshots = new(_published with { FlockUuid = machine.Uuid });
        _reporter = new(loggers, machine.Snapshot.Find(machine.Snapshot.Self)?.Name ?? "", confab, machine.Counters, () => _snapshots.Current);
        _disk = new(store, clock.Time, _reporter, confab.Wake);
        if (confab is UdpConfab kernel)
            kernel.Refusals = Refusals = new(clock, machine.Holds, _reporter.Report);
    }

    private enum Ending
    {
        None,
        Goodbye,
        Abort,
    }

    /// <inheritdoc/>
    public GroupSnapshot Current => _snapshots.Current;

    /// <inheritdoc/>
    public Instant FencedUntil => new(Volatile.Read(ref _fencedUntil));

    /// <summary>The loop's thread, where that is to have <see cref="Precedence"/>; only with a confab that keeps it while it waits.</summary>
    internal IScheduledThread? Scheduled
    {
        init => _precedence = value is null ? null : new Precedence(value, _reporter.LogNoPrecedence);
    }

    /// <summary>Why the flock evicted this node; null while it is a member, and again once it has proved to be well. Thread-safe.</summary>
    internal string? WhyEvicted => _whyEvicted;

    /// <summary>What the kernel won't send; null where the network is not the kernel's.</summary>
    internal RefusedSends? Refusals { get; }

    /// <summary>What can't be written to this node's disk for now, each in a sentence. Thread-safe.</summary>
    internal IReadOnlyList<string> NotWritten => _disk.Stuck;

    /// <summary>Why a kind can't be written to it; null where it can. Thread-safe.</summary>
    internal string? WhyNotWritten(DurableKind kind) => _disk.WhyStuck(kind);

    /// <summary>Ends when what the machine wants on disk of a kind by now is there for good.</summary>
    /// <exception cref="InvalidOperationException">The node stops, or 64 questions wait already.</exception>
    internal async Task WrittenAsync(DurableKind kind) => await await AskAsync((_, _, _) => _disk.WhenWritten(kind));

    /// <summary>This node's own address.</summary>
    public NetAddress Address => _confab.Address;

    /// <summary>What the network carried. Safe from any thread.</summary>
    public ConfabCounters Traffic => _confab.Counters;

    /// <summary>What the machine counted: numbers that only grow, read while they do.</summary>
    public FlockCounters Counters => _machine.Counters;

    /// <summary>When the loop means to turn again at the latest; one that lies well past is a sign that it hangs. Safe from any thread.</summary>
    public Instant DueAt => new(Volatile.Read(ref _dueAt));

    /// <summary>Ends when the loop has; faulted where the machine broke an invariant, and then the node must not go on.</summary>
    public Task Completion => _ended.Task;

    /// <inheritdoc/>
    public IAsyncEnumerable<GroupSnapshot> WatchAsync(CancellationToken cancellationToken) => _snapshots.WatchAsync(cancellationToken);

    /// <summary>
    /// The events from this call on, each with its sentence for people; a reader who falls 1,024 behind loses the oldest. Ends when
    /// the node stops.
    /// </summary>
    public IAsyncEnumerable<FlockEvent> WatchEventsAsync(CancellationToken cancellationToken) => WatchEventsAsync(static _ => true, cancellationToken);

    /// <summary>The same of those that are <paramref name="wanted"/>, which is asked on the loop's thread: no others take their room.</summary>
    public IAsyncEnumerable<FlockEvent> WatchEventsAsync(Func<FlockEvent, bool> wanted, CancellationToken cancellationToken) => _news.ListenAsync(wanted, cancellationToken);

    /// <summary>
    /// Lets the loop put a question to the machine, or an order: between two datagrams, on the machine's own thread. What it puts into
    /// the outbox is carried out before the answer is given.
    /// </summary>
    /// <exception cref="InvalidOperationException">The node stops, or 64 questions wait already.</exception>
    public Task<T> AskAsync<T>(Func<FlockMachine, Instant, FlockOutbox, T> question)
    {
        var answer = _questions.Ask(question);
        _confab.Wake();
        return answer;
    }

    /// <summary>
    /// Has the keys of the members at these hosts fetched where they are missing, and where <paramref name="everybody"/> of all; tells how
    /// many are missing. They show in the view when they have come.
    /// </summary>
    /// <exception cref="InvalidOperationException">The node stops, or 64 questions wait already.</exception>
    public Task<int> SeekAsync(IReadOnlyList<NetAddress> hosts, bool everybody = false) => AskAsync((machine, now, outbox) =>
    {
        var missing = everybody ? machine.WantEverybody(now, outbox) : 0;
        foreach (var host in hosts)
            missing += machine.WantHost(now, host, outbox);
        return missing;
    });

    /// <summary>The same for the voters.</summary>
    public Task<int> SeekVotersAsync() => AskAsync((machine, now, outbox) => machine.Election.Voters.Sum(voter => machine.WantHost(now, voter.Address, outbox)));

    /// <summary>Has another node lead, as <see cref="FlockMachine.StepDown"/> says.</summary>
    /// <exception cref="InvalidOperationException">The node stops, or 64 questions wait already.</exception>
    public Task<bool> StepDownAsync() => AskAsync((machine, now, outbox) => machine.StepDown(now, outbox));

    /// <summary>Begins to look for the flock. Calls after the first do nothing.</summary>
    public void Start()
    {
        if (Interlocked.Exchange(ref _started, 1) != 0)
            return;
        // Not of the pool: there a beat would wait behind handshakes and calls (ADR 0048).
        new Thread(() => _ = RunAsync()) { Name = "flock", IsBackground = true }.UnsafeStart();
    }

    /// <summary>Says goodbye to the others and closes the sockets; they need not find out by silence. Takes some 50 ms, of a voter that the others need 1.5 s at most.</summary>
    public Task StopAsync(CancellationToken cancellationToken = default) => EndAsync(Ending.Goodbye).WaitAsync(cancellationToken);

    /// <summary>Closes the sockets with no goodbye, as a crash would.</summary>
    public Task AbortAsync() => EndAsync(Ending.Abort);

    /// <summary>Stops where nobody did, and never throws for a loop that broke: <see cref="Completion"/> tells.</summary>
    public async ValueTask DisposeAsync() => await EndAsync(Ending.Goodbye).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private Task EndAsync(Ending how)
    {
        if (_ending < how)
            _ending = how;
        // One that never started has a loop only to close what it owns.
        Start();
        _confab.Wake();
        return _ended.Task;
    }

    private async Task RunAsync()
    {
        Exception? broken = null;
        try
        {
            _precedence?.Mind(_clock.Now(), behindSince: null);
            // Not by who starts the loop: a process's first line of log takes 10 ms, and that one has servers to build.
            _reporter.Started(Current.Self, _confab.Address, _confab.Neighbourhood, _machine.Neighbourhood.Contacts);
            var buffer = new byte[BufferBytes];
            var hasBegun = false;
            for (; _ending == Ending.None; hasBegun = true)
                await TurnAsync(buffer, Instant.Never);
            if (hasBegun)
                await RetireAsync(buffer);
            await SayGoodbyeAsync();
        }
        catch (Exception error)
        {
            broken = error;
        }
        await CloseAsync(broken);
    }

    private async ValueTask TurnAsync(byte[] buffer, Instant until)
    {
        _precedence?.Mind(_clock.Now(), _busySince);
        TakeWritten();
        var drained = Receive(buffer);
        // No more than that: whoever asks without end must not keep the node from its own work.
        var answered = 0;
        while (answered < FlockQuestions.MaxWaiting && _questions.Answer(_machine, _clock.Now(), _outbox))
        {
            Flush();
            answered++;
        }
        if (_clock.Now() is var now && now >= _machine.NextDeadline)
        {
            _machine.Tick(now, _outbox);
            Flush();
        }
        Publish();
        var due = Instant.Min(_machine.NextDeadline, until);
        Volatile.Write(ref _dueAt, due.Ticks);
        if (drained && answered < FlockQuestions.MaxWaiting)
            await _confab.WaitAsync(due - _clock.Now());
    }

    // Most of a flock may be switched off at once: who votes stays until the rest can elect without it.
    private async Task RetireAsync(byte[] buffer)
    {
        var until = _clock.Now() + FlockMachine.LongestRetirement;
        _machine.Retire(_clock.Now(), _outbox);
        Flush();
        while (_ending == Ending.Goodbye && !_machine.MayLeave && _clock.Now() < until)
            await TurnAsync(buffer, until);
    }

    private bool Receive(byte[] buffer)
    {
        var until = _clock.Now() + LongestRow;
        for (var i = 0; i < MaxDatagramsInARow; i++)
        {
            if (!_confab.TryReceive(buffer, out var from, out var length))
            {
                _busySince = null;
                return true;
            }
            var now = _clock.Now();
            _busySince ??= now;
            _machine.Receive(now, from, buffer.AsSpan(0, length), _outbox, behind: now - _busySince.Value);
            Flush();
            if (now >= until)
                break;
        }
        return false;
    }

    private void TakeWritten()
    {
        while (_disk.TryTakeDone(out var ticket))
        {
            _machine.Persisted(_clock.Now(), ticket, _outbox);
            Flush();
        }
        _disk.TellWritten();
    }

    // In the machine's order: what it sends goes out before anybody is told of what it says. But a lease that it gives back is over before the others hear so.
    private void Flush()
    {
        foreach (var write in _outbox.Writes)
            _disk.Begin(write);
        ShowLease();
        SendAll();
        if (_outbox.Events.Count > 0)
        {
            Publish();
            foreach (var news in _outbox.Events)
            {
                if (news is SelfEvicted eviction)
                    (_evictedLife, _whyEvicted) = (_machine.Life, eviction.Text);
                _reporter.Report(news);
                _news.Tell(news);
            }
        }
        _outbox.Clear();
    }

    private void SendAll()
    {
        foreach (ref readonly var datagram in _outbox.Datagrams)
            _confab.Send(datagram.To, _outbox.BytesOf(datagram), datagram.Reach);
    }

    private void Publish()
    {
        // First: whoever sees this node elected finds the lease there.
        ShowLease();
        // Who is let in again begins a new life.
        if (_whyEvicted is not null && _machine.Life != _evictedLife)
            _whyEvicted = null;
        var now = _clock.Now();
        var isShown = ReferenceEquals(_machine.Snapshot, _published) && _machine.Uuid == _snapshots.Current.FlockUuid;
        if (isShown && now < _votersDue)
            return;
        _votersDue = now + VotersPeriod;
        ImmutableArray<NodeId> voters = [.. _machine.Election.Voters.Select(voter => voter.Id)];
        if (isShown && voters.AsSpan().SequenceEqual(_snapshots.Current.Voters.AsSpan()))
            return;
        _reporter.Report(_snapshots.Current, _machine.Snapshot);
        _published = _machine.Snapshot;
        _snapshots.Publish(_published with { Voters = voters, ShutOut = ShutOut(), FlockUuid = _machine.Uuid });
    }

    private void ShowLease() => Volatile.Write(ref _fencedUntil, _machine.FencedUntil.Ticks);

    // The same one while nobody is shut out or let in: whoever compares snapshots compares it first.
    private ImmutableArray<NodeId> ShutOut()
    {
        ImmutableArray<NodeId> now = [.. _machine.Keys.ShutOut.Select(node => node.Id)];
        var before = _snapshots.Current.ShutOut;
        return now.AsSpan().SequenceEqual(before.AsSpan()) ? before : now;
    }

    private async Task SayGoodbyeAsync()
    {
        if (_ending != Ending.Goodbye)
            return;
        _machine.Leave(_clock.Now(), _outbox);
        // Whoever hears the goodbye may lead at once: what acts here under the lease has to have stopped.
        ShowLease();
        for (var round = 1; round < Goodbyes && _ending == Ending.Goodbye; round++)
        {
            SendAll();
            var next = _clock.Now() + BetweenGoodbyes;
            for (var now = _clock.Now(); now < next && _ending == Ending.Goodbye; now = _clock.Now())
                await _confab.WaitAsync(next - now);
        }
        if (_ending == Ending.Goodbye)
            Flush();
    }

    private async Task CloseAsync(Exception? broken)
    {
        _questions.End();
        await _confab.DisposeAsync();
        await _disk.DisposeAsync();
        _machine.Dispose();
        if (broken is not null)
            _reporter.LogBroken(broken, Current.Self);
        else if (_ending == Ending.Abort)
            _reporter.LogAborted(Current.Self);
        else
            _reporter.LogStopped(Current.Self);
        _reporter.Dispose();
        _snapshots.Complete();
        _news.End();
        if (broken is null)
            _ended.SetResult();
        else
            _ended.SetException(broken);
    }
}
