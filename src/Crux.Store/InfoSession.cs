using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Services;
using Crux.Store.Calls;
using Crux.Store.Discovery;
using Crux.Store.Keepers;
using Crux.Store.Recovery;
using Crux.Store.Storage;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Store;

/// <summary>This node's part in the store of one sealed flock. When the flock's uuid changes or a backup is restored, a new session starts with other files.</summary>
internal sealed class InfoSession : IInfoBackend
{
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(50),
        LeaderPause = TimeSpan.FromSeconds(1),
        IdlePause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan SearchPausePerMember = TimeSpan.FromMilliseconds(20);

    private readonly NodeContext _context;
    private readonly GroupInfoOptions _options;
    private readonly ChangeSignal _changed;
    private readonly CancellationTokenSource _ending;
    private readonly RaftTransport _transport;
    private readonly RosterDriver _roster;
    private readonly BirthDriver _birth;
    private readonly InfoFiles _files;
    private readonly InfoClient _client;
    private readonly Instant _startedAt;
    private Instant _searchAt;
    private int _searches;
    private volatile bool _isRosterChanging = true;

    public InfoSession(
        NodeContext context,
        Id128 uuid,
        Birth? successor,
        GroupInfoOptions options,
        InfoReporter reporter,
        ChangeSignal changed,
        CancellationToken stopping
    )
    {
        (_context, Uuid, _options, _changed, _startedAt) = (context, uuid, options, changed, context.Clock.Now());
        _ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Ended = _ending.Token;
        _files = new InfoFiles(context.FlockDirectory, uuid);
        Births = new BirthStore(_files.BirthPath, successor);
        var log = _files.LogOf(Births.Birth);
        if (successor is not null && Births.Save())
            _files.RetireLogs(log);
        FormerLogs = _files.FindLogs(ofThisFlock: false);
        Peers = new InfoPeers(context, ByteString.CopyFrom(Convert.FromHexString(uuid.ToString())), Births);
        _transport = new RaftTransport(
            Peers,
            Births,
            (sender, replies) => Keeper!.Post(Receiving(sender, replies)),
            changed,
            Ended
        );
        Keeper = new KeeperDriver(log, Births, _transport, options, context.Clock, reporter, changed);
        Locator = new Locator(this);
        _roster = new RosterDriver(Keeper, _transport, Peers, options, context.Clock, reporter);
        _birth = new BirthDriver(context, this, reporter);
        _client = new InfoClient(this, options, context.Clock, changed);
        Recovery = new KeeperRecovery(this, _files, context.Clock);
    }

    public Id128 Uuid { get; }

    public CancellationToken Ended { get; }

    public BirthStore Births { get; }

    /// <summary>Logs that this node kept under other uuids, before its flock was absorbed.</summary>
    public IReadOnlyList<string> FormerLogs { get; }

    public InfoPeers Peers { get; }

    public KeeperDriver Keeper { get; }

    public Locator Locator { get; }

    public KeeperRecovery Recovery { get; }

    public string? Absence =>
        Births.Birth is not null ? null
        : Births.IsInEtcd
            ? "This flock kept its store in etcd, and this node has no Crux:Etcd settings. Put them back, or move to the store nodes with 'crux info restore FILE'."
        : InfoWarnings.NotFound;

    public IEnumerable<(string Code, string Text)> Warnings =>
        InfoWarnings.Of(this, _transport.IsLost, _birth.VetoedBy, _context.Clock.Now(), _startedAt, _options.WarnAfter);

    public StoreStatus Describe() =>
        new()
        {
            Store = Births.Birth?.Store ?? ByteString.Empty,
            Generation = Births.Generation,
            Keepers = { (Births.Roster?.Keepers ?? []).Select(keeper => new KeeperStatus { Keeper = keeper }) },
        };

    public Task<Reply> CallAsync(Request request, Instant deadline, CancellationToken cancellationToken) =>
        _client.AskAsync(request, deadline, cancellationToken);

    public IAsyncEnumerable<Batch> FollowAsync(string prefix, long after, CancellationToken cancellationToken) =>
        _client.FollowAsync(prefix, after, cancellationToken);

    public Task RestoreAsync(
        RestoreOrder order,
        ByteString document,
        IReadOnlyList<Item> items,
        CancellationToken cancellationToken
    ) =>
        Task.Run(() => Learn(new Location { Birth = Recovery.CreateStore(order, document, items) }), cancellationToken);

    /// <summary>This node as the keeper with a replica.</summary>
    public Keeper AsKeeper(ulong replica)
    {
        var facts = _context.Facts;
        return new Keeper
        {
            Replica = replica,
            Node = ByteString.CopyFrom(facts.Id.ToArray()),
            Name = facts.Name,
            Address = facts.Address.ToString(),
            Rack = facts.Rack,
        };
    }

    /// <summary>Runs until <see cref="EndAsync"/> is called or the node stops.</summary>
    public async Task RunAsync()
    {
        Task[] loops = [Keeper.RunAsync(Ended), MaintainAsync(), FollowViewAsync(), Recovery.AnnounceAsync()];
        var first = await Task.WhenAny(loops);
        var wasEnded = Ended.IsCancellationRequested;
        await EndAsync();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!wasEnded)
            await first;
    }

    public Task EndAsync() => _ending.CancelAsync();

    public void Learn(Location? location)
    {
        if (
            location?.Birth is { Roster.Keepers.Count: > 0 } birth
            && Births.IsOlderThan(birth)
            && RestoreOrders.Verify(birth.Order, _context, Uuid) is { } order
            && (order.Store, order.Generation) == (birth.Store, birth.Generation)
        )
        {
            Births.GiveWay(birth);
            _ = EndAsync();
        }
        else if (Births.Learn(location))
        {
            Births.Save();
            Keeper.Wake();
            _changed.Raise();
        }
    }

    public Location Locate(Location? known)
    {
        Learn(known);
        return new Location
        {
            Birth = Births.Birth,
            Roster = Births.Roster,
            Leader = Keeper.View.Leader ?? FindUsedLeader(),
        };
    }

    public async Task<Agreement> AgreeAsync(Proposal proposal, CancellationToken cancellationToken) =>
        Births.Agree(
            proposal,
            Births.Birth is null
                && (
                    _files.FindLogs(ofThisFlock: true).Any(log => log != _files.LogOf(null).Path)
                    || await Keeper.MayHaveDataAsync(cancellationToken)
                )
        );

    public async Task<Keeper> EnlistAsync(CancellationToken cancellationToken)
    {
        var replica = await Keeper.EnlistAsync(cancellationToken);
        return replica == 0
            ? throw new RpcException(new Status(StatusCode.Unavailable, "This node can't write a log."))
            : AsKeeper(replica);
    }

    public async Task<Delivered> DeliverAsync(NodeId sender, RaftBatch batch, CancellationToken cancellationToken)
    {
        if (batch.Store != Births.Birth?.Store)
            return new Delivered();
        foreach (var message in batch.Messages)
            _transport.Remember(message.From, sender);
        if (batch.Messages.Any(message => message.Kind == RaftKind.PreVote))
            _ = Locator.ProbeLeaderAsync();
        var delivered = new Delivered();
        if (batch is { TakesReplies: true, Messages: [{ Kind: RaftKind.Append } first, ..] })
            delivered.Replies.AddRange(
                await Keeper.ExchangeAsync(first.From, Receiving(sender, batch.Messages), cancellationToken)
            );
        else
            Keeper.Post(Receiving(sender, batch.Messages));
        if (Keeper.View.Replica is { } id)
            delivered.Replica = id;
        delivered.DiskProblem = Keeper.View.DiskProblem;
        return delivered;
    }

    /// <summary>Puts a request to this node's replica.</summary>
    public async Task<Reply> AskAsync(Request request, CancellationToken cancellationToken)
    {
        if (request.Store != Births.Birth?.Store)
            return new Reply { Code = ReplyCode.NotLeader };
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Ended);
        try
        {
            var reply = await Keeper.AskAsync(request, either.Token);
            if (reply.Status is not null)
                reply.Status = new StoreStatus(_roster.MarkFaults(reply.Status)) { Changing = _isRosterChanging };
            return reply;
        }
        catch (OperationCanceledException)
        {
            return new Reply { Code = ReplyCode.Uncertain };
        }
    }

    public void Dispose()
    {
        _ending.Dispose();
        Keeper.Dispose();
    }

    private static Action<Replica, Instant> Receiving(NodeId sender, IEnumerable<RaftMessage> messages) =>
        (replica, now) =>
        {
            foreach (
                var message in messages.Where(message =>
                    replica.Raft.Log.Roster.Keepers.All(it =>
                        it.Replica != message.From || InfoPeers.IdOf(it) == sender
                    )
                )
            )
                replica.Raft.Receive(now, message);
        };

    // Proctor's watch keeps this up to date on the flock's leader. On any other node it may be arbitrarily old.
    private Keeper? FindUsedLeader() =>
        Peers.View is var view && view.Leader == view.Self && Keeper.View.Replica == 0 ? Locator.Leader : null;

    private async Task MaintainAsync()
    {
        while (true)
        {
            var change = _changed.Next;
            var pause = Births.Birth is null ? await SeekBirthAsync() : await TendAsync();
            Births.Save();
            await Task.Delay(BusyPause, _context.Clock.Time, Ended);
            await ChangeSignal.WaitAsync(change, pause, _context.Clock, Ended);
        }
    }

    private async Task<TimeSpan> SeekBirthAsync()
    {
        await _birth.TryAsync(Ended);
        var pause = TimeSpan.FromTicks(Math.Min(BusyPause.Ticks * ++_searches, IdlePause.Ticks / 4));
        if (Births.Birth is null)
            await SearchAsync(pause);
        return pause;
    }

    private async Task<TimeSpan> TendAsync()
    {
        var (own, view, roster) = (Keeper.View, Peers.View, Births.Roster!);
        if (own.Status is not null)
            return (_isRosterChanging = await _roster.StepAsync(Ended)) ? TimeSpan.Zero : LeaderPause;
        if (own.Leader is not null)
            return IdlePause;
        // A node that is not a keeper asks only when its roster may be out of date, or when others rely on it.
        var isInDoubt =
            own.Replica != 0
            || roster.Keepers.Any(keeper => Peers.IsAway(keeper) || InfoPeers.IdOf(keeper) == view.Self);
        if (isInDoubt || view.Voters.Contains(view.Self))
            await SearchAsync(isInDoubt ? LeaderPause : IdlePause);
        Keeper.Retire(Births.Roster!);
        return isInDoubt ? _options.ElectionTimeout : IdlePause;
    }

    // The pause grows with the flock, so that all nodes together ask about a hundred times a second at most.
    // A node that knows no store yet asks more often, because it can run nothing until it does.
    private async Task SearchAsync(TimeSpan pause)
    {
        if (_context.Clock.Now() < _searchAt)
            return;
        await Locator.SearchAsync(Ended);
        var view = Peers.View;
        var spread = Births.Birth is null ? Stagger.SpreadOf(view) : SearchPausePerMember * view.Size;
        _searchAt =
            _context.Clock.Now()
            + (pause / 2)
            + (view.Voters.Contains(view.Self) ? TimeSpan.Zero : spread * Random.Shared.NextDouble());
    }

    private async Task FollowViewAsync()
    {
        var before = (Leader: default(NodeId?), Away: 0);
        await foreach (var view in _context.View.WatchAsync(Ended))
        {
            if (Keeper.View.Leader is { } leader && Peers.IsAway(leader))
                Keeper.Post((replica, now) => replica.Raft.SuspectLeader(now));
            var after = (view.Leader, Away: Births.Roster?.Keepers.Count(Peers.IsAway) ?? 0);
            if (after != before)
                _changed.Raise();
            before = after;
        }
        // The view ends just before the node stops its systems.
        await Task.Delay(Timeout.InfiniteTimeSpan, Ended);
    }
}
