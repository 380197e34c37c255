using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Threading.Channels;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;
using Crux.Machines.Trust;
using Crux.Protos;
using Crux.Services.Operator;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Crux.Services.Trust;

/// <summary>
/// Owns this node's <see cref="TrustMachine"/>: brings it the operator's orders, fetches what they name from other nodes, puts what holds
/// on disk and on the board.
/// </summary>
/// <remarks>Thread-safe.</remarks>
public sealed class TrustDriver : IAsyncDisposable
{
    /// <summary>Under which key the rules are kept.</summary>
    public const string StoreKey = "rules";

    /// <summary>How long another node may take to send the rules.</summary>
    public static readonly TimeSpan FetchLimit = TimeSpan.FromSeconds(10);

    /// <summary>Time between two tries to write what the disk refused.</summary>
    public static readonly TimeSpan WritePause = TimeSpan.FromSeconds(5);

    /// <summary>How long an operator waits for a disk.</summary>
    public static readonly TimeSpan DiskPatience = TimeSpan.FromSeconds(3);

    /// <summary>How often a node that has just joined looks whether it has all orders.</summary>
    private static readonly TimeSpan ArrivalPeriod = TimeSpan.FromMilliseconds(50);

    private readonly TrustMachine _machine;
    private readonly TrustOutbox _outbox = new();
    private readonly IGroupStore _store;
    private readonly IOrderDesk _desk;
    private readonly IPeers _peers;
    private readonly IGroupView _view;
    private readonly MonotonicClock _clock;
    private readonly TrustReporter _reporter;
    private readonly MachineLoop _loop;
    private readonly SemaphoreSlim _placing = new(1, 1);
    private Task _keeping = Task.CompletedTask;
    private SignedRules? _unkept;
    private readonly CancellationTokenSource _stopping = new();
    private Task _fetching = Task.CompletedTask;
    private Task _arriving = Task.CompletedTask;
    private Id128? _unrecorded;
    private Id128? _flockUuid;
    private string? _notKept;
    private Instant _writeDue = Instant.Never;

    /// <summary>A driver that does nothing yet.</summary>
    /// <param name="store">Where rules are kept.</param>
    /// <param name="kept">What <see cref="Read"/> found there.</param>
    /// <param name="lineage">The uuid as which the flock is sealed; 0 where it is not, or not yet again.</param>
    /// <param name="remembered">The operator's orders that the flock's machine has on disk.</param>
    /// <param name="signer">Checks signatures.</param>
    /// <param name="desk">Takes the operator's orders.</param>
    /// <param name="peers">The way to other nodes.</param>
    /// <param name="view">Who these are.</param>
    /// <param name="board">Where the rules are put up.</param>
    /// <param name="clock">The machine's clock.</param>
    /// <param name="loggers">Takes category <c>Crux.Trust</c>.</param>
    public TrustDriver(
        IGroupStore store, SignedRules? kept, Id128 lineage, IReadOnlyList<OperatorOrder> remembered, INodeSigner signer, IOrderDesk desk, IPeers peers, IGroupView view,
        RuleBoard board, MonotonicClock clock, ILoggerFactory loggers)
    {
        (_store, _desk, _peers, _view, Board, _clock) = (store, desk, peers, view, board, clock);
        _reporter = new TrustReporter(loggers);
        _machine = new TrustMachine(kept, signer, BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(8)));
        _loop = new MachineLoop(clock, Tick, () => Instant.Min(_machine.NextDeadline, _writeDue));
        // The power may have gone after the node was taken into another flock, and what the disk has is of the one before.
        if (lineage != 0)
        {
            _machine.Enter(lineage);
            _flockUuid = lineage;
        }
        // Before anybody can ask: a node that knows of rules and has lost them must not answer as one that has none.
        // One that knows of none serves at once, unless it stopped while it joined: a flock without rules may have no leader to say so.
        Step(() =>
        {
            _machine.Recall(clock.Now(), remembered, _outbox);
            if (_machine.Current is not null || !ArrivalRecord.IsPending(store, lineage))
                return;
            _machine.Arrive(clock.Now(), WithoutOrders(lineage), _outbox);
            _unrecorded = lineage;
        });
    }

    /// <summary>Where the rules are put up.</summary>
    public RuleBoard Board { get; }

    /// <summary>Ends when the driver stops; faults where an invariant broke, which should stop the host.</summary>
    public Task Completion => _loop.Completion;

    /// <summary>The rules that a store has; null where it has none.</summary>
    /// <param name="store">Where rules are kept.</param>
    /// <param name="operatorKey">Whose signature counts; empty where the flock has no operator.</param>
    /// <param name="signer">Checks it.</param>
    /// <exception cref="GroupStoreException">What the store has is damaged, or is not signed by the flock's operator; the message says what to do.</exception>
    public static SignedRules? Read(IGroupStore store, ReadOnlyMemory<byte> operatorKey, INodeSigner signer)
    {
        if (store.Read(StoreKey) is not { } kept)
            return null;
        if (!SignedRules.TryRead(kept.Span, out var rules))
            throw new GroupStoreException("The rules on this node's disk are of another version of fulcrum. Start the version that wrote them.");
        // Whether a further operator might give it was judged when it came, and it stands though that one is none any more.
        if (!rules.Order.IsSignedUnder(operatorKey.Span, signer))
        {
            throw new GroupStoreException(
                "The rules on this node's disk are not signed by the operator that the flock file names: one of the two was replaced. Put back the flock file that belongs to this node's state, or give the node an empty state directory.");
        }
        return rules;
    }

    /// <summary>Starts the loop.</summary>
    public void Start()
    {
        if (_machine.Arrival == Arrival.AwaitingOrders)
            _arriving = Task.Run(AwaitOrdersAsync);
        _loop.Start();
    }

    /// <summary>Takes an order that the flock has authenticated; orders of other kinds are none of its business.</summary>
    public Task LearnAsync(OperatorOrder order, CancellationToken cancellationToken) =>
        order.Kind == OrderKind.Rules ? HearAsync(now => _machine.Learn(now, order, _outbox), cancellationToken) : Task.CompletedTask;

    /// <summary>This node is of the flock with this uuid from now on; rules of another one hold no more.</summary>
    public async Task EnterAsync(Id128 lineage, CancellationToken cancellationToken)
    {
        var authority = await FindAuthorityAsync(cancellationToken) ?? WithoutOrders(lineage);
        await HearAsync(Enter, cancellationToken);

        // In one step, so that the board is never without both the old flock's rules and the wait for the new ones.
        void Enter(Instant now)
        {
            var wasAwaiting = _machine.Arrival == Arrival.AwaitingOrders;
            _machine.Enter(lineage);
            _machine.Arrive(now, authority, _outbox);
            _flockUuid = lineage;
            _unrecorded = lineage;
            if (_machine.Arrival == Arrival.AwaitingOrders && !wasAwaiting)
                _arriving = Task.Run(AwaitOrdersAsync, CancellationToken.None);
        }
    }

    /// <summary>Takes a set of rules and the operator's order for it, and gives the order to the flock.</summary>
    /// <returns>Why not, and what to do; null where it is taken.</returns>
    public async Task<string?> PlaceAsync(ReadOnlyMemory<byte> order, ReadOnlyMemory<byte> rules, CancellationToken cancellationToken)
    {
        if (!OperatorOrder.TryRead(order.Span, out var read) || !RuleSetCodec.TryRead(rules.Span, out var set) || SignedRules.Join(read, set) is not { } signed)
            return "Order and rules don't belong together, or are of another version of crux. Compare 'crux --version' with 'fulcrum --version'.";
        // Of two that were made from the same rules the second is told so, instead of undoing the first.
        await _placing.WaitAsync(cancellationToken);
        try
        {
            if (await PlaceAsync(signed, cancellationToken) is { } problem)
                return problem;
        }
        finally
        {
            _placing.Release();
        }
        return null;
    }

    /// <summary>
    /// Waits until the rules and the order for them are on disk: where the order doesn't carry the changes, this node may be the only one that has the set.
    /// </summary>
    /// <returns>What is in the way where they are not; null where they are.</returns>
    public async Task<string?> FindUnwrittenAsync(CancellationToken cancellationToken)
    {
        // Both at once: whoever waits has little more time than one of them takes.
        var ordering = _desk.FindUnwrittenAsync(cancellationToken);
        var keeping = await _loop.AskAsync(_ => _keeping, cancellationToken);
        try
        {
            await keeping.WaitAsync(DiskPatience, cancellationToken);
        }
        catch (TimeoutException)
        {
            return $"The disk has not taken the rules in {DiskPatience.TotalSeconds:0} seconds.";
        }
        return await _loop.AskAsync(_ => _notKept, cancellationToken) ?? await ordering;
    }

    /// <summary>Ends the loop.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _loop.DisposeAsync();
        await _fetching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _arriving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _keeping;
        _stopping.Dispose();
    }

    private static FlockAuthority WithoutOrders(Id128 lineage) => new("", "", lineage, 0, default) { HasAllOrders = false };

    // Null if the flock's machine stops or is too busy.
    private async Task<FlockAuthority?> FindAuthorityAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await _desk.GetAuthorityAsync(cancellationToken);
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    private async Task AwaitOrdersAsync()
    {
        using var timer = new PeriodicTimer(ArrivalPeriod, _clock.Time);
        while (await timer.WaitForNextTickAsync(_stopping.Token))
        {
            if (await FindAuthorityAsync(_stopping.Token) is not { HasAllOrders: true } authority)
                continue;
            await HearAsync(now => _machine.Arrive(now, authority, _outbox), _stopping.Token);
            return;
        }
    }

    private async Task HearAsync(Action<Instant> news, CancellationToken cancellationToken)
    {
        try
        {
            await _loop.PostAsync(now => Step(() => news(now)), cancellationToken);
        }
        catch (ChannelClosedException)
        {
            // The node stops; it will hear of it again.
        }
    }

    private async Task<string?> PlaceAsync(SignedRules rules, CancellationToken cancellationToken)
    {
        var roster = (await _desk.GetAuthorityAsync(cancellationToken)).Roster;
        if (await _loop.AskAsync(now => _machine.Offer(now, rules, roster), cancellationToken) is { } outdated)
            return outdated;
        if (await _desk.PlaceAsync(rules.Order.Raw, cancellationToken) is { } refused)
            return refused;
        // The flock took it, so it is right. Not left to the news of it: whoever reads the rules next must see what was said, though
        // who said it has gone.
        await _loop.PostAsync(now => Step(() => _machine.Learn(now, rules.Order, _outbox)), CancellationToken.None);
        return null;
    }

    private void Tick(Instant now)
    {
        if (now >= _writeDue)
        {
            _writeDue = Instant.Never;
            if (_machine.Current is { } current)
                Keep(current);
        }
        var view = _view.Current;
        var others = view.Members.Where(member => member.Id != view.Self && member.Status == MemberStatus.Alive).Select(member => member.Id).ToList();
        Step(() => _machine.Tick(now, others, isWhole: view.Grade == LeaderGrade.Fenced, _outbox));
    }

    // Rules bite first and are kept next: a crash in between costs nothing, because every other member has the order.
    private void Step(Action step)
    {
        step();
        Show();
        if (_outbox.Adopted is { } adopted)
        {
            _reporter.Adopted(adopted.Rules.Revision, adopted.Rules.Rules.Length, adopted.Terms.ToString());
            Keep(adopted);
        }
        if (_outbox.Ask is { } node)
            _fetching = Task.Run(() => FetchAsync(node));
        _outbox.Clear();
        RecordArrival();
    }

    // Only in a flock without rules. In one with rules, those on disk are the record, and they may not be there yet.
    private void RecordArrival()
    {
        if (_unrecorded is not { } lineage || _machine.Arrival != Arrival.Complete)
            return;
        _unrecorded = null;
        if (_machine.Current is null)
            _keeping = _keeping.ContinueWith(_ => ArrivalRecord.Write(_store, lineage), TaskScheduler.Default);
    }

    // Not by the loop: the next change must not wait for the disk to take this one.
    private void Keep(SignedRules rules)
    {
        (_writeDue, _unkept) = (Instant.Never, rules);
        var before = _keeping;
        _keeping = Task.Run(() => KeepAsync(before));
    }

    // Of several that wait only the newest is written.
    private async Task KeepAsync(Task before)
    {
        await before;
        if (Interlocked.Exchange(ref _unkept, null) is not { } rules)
            return;
        var problem = default(Exception);
        try
        {
            _store.Write(StoreKey, rules.ToBytes());
        }
        catch (IOException refused)
        {
            problem = refused;
            _reporter.NotKept(refused);
        }
        try
        {
            await _loop.PostAsync(now => Kept(now, problem), CancellationToken.None);
        }
        catch (ChannelClosedException)
        {
            // The node stops, and nobody is left to be told.
        }
    }

    private void Kept(Instant now, Exception? problem)
    {
        _notKept = problem?.Message;
        if (problem is not null)
            _writeDue = now + WritePause;
        Show();
    }

    private void Show() =>
        Board.Show(new(_machine.Current, _machine.Wanted is not null, _notKept) { IsArriving = _machine.Arrival != Arrival.Complete, FlockUuid = _flockUuid });

    private async Task FetchAsync(NodeId node)
    {
        byte[]? bytes = null;
        var authority = default(FlockAuthority);
        try
        {
            authority = await _desk.GetAuthorityAsync(_stopping.Token);
            if (_view.Current.Find(node) is { } member)
                bytes = await FetchAsync(new RulePeers.RulePeersClient(_peers.Connect(member)));
        }
        catch (Exception problem) when (problem is RpcException or OperationCanceledException or InvalidOperationException or IOException)
        {
            _reporter.NotFetched(node, RpcFault.Why(problem));
        }
        try
        {
            await _loop.PostAsync(
                now => Step(() =>
                {
                    if (bytes is null || authority is null)
                        _machine.Unanswered(now);
                    else if (!_machine.Answer(now, bytes, authority, _outbox))
                        _reporter.Forged(node);
                }),
                _stopping.Token);
        }
        catch (Exception over) when (over is OperationCanceledException or ChannelClosedException)
        {
            // The node stops.
        }
    }

    private async Task<byte[]> FetchAsync(RulePeers.RulePeersClient peer)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        limit.CancelAfter(FetchLimit);
        using var call = peer.Fetch(new FetchRulesRequest(), cancellationToken: limit.Token);
        using var all = new MemoryStream();
        await foreach (var reply in call.ResponseStream.ReadAllAsync(limit.Token))
        {
            if (all.Length + reply.Part.Length > SignedRules.MaxBytes)
                throw new IOException("more than a set of rules can be long");
            all.Write(reply.Part.Span);
        }
        return all.ToArray();
    }
}
