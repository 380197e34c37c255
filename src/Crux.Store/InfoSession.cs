using Crux.Node.Systems;
using Crux.Store.Discovery;
using Crux.Store.Keepers;
using Crux.Store.Storage;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Store;

/// <summary>This node's part in the store of one sealed flock. When the flock's uuid changes, a new session starts with other files.</summary>
internal sealed class InfoSession : IDisposable
{
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(50), LeaderPause = TimeSpan.FromSeconds(1), IdlePause = TimeSpan.FromSeconds(10);

    private readonly NodeContext _context;
    private readonly GroupInfoOptions _options;
    private readonly Signal _changed;
    private readonly CancellationTokenSource _ending;
    private readonly RaftTransport _transport;
    private readonly RosterDriver _roster;
    private readonly BirthDriver _birth;
    private readonly Instant _startedAt;
    private Instant _searchAt;
    private int _searches;

    public InfoSession(NodeContext context, Id128 uuid, GroupInfoOptions options, InfoReporter reporter, Signal changed, CancellationToken stopping)
    {
        (_context, Uuid, _options, _changed, _startedAt) = (context, uuid, options, changed, context.Clock.Now());
        _ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Ended = _ending.Token;
        // Two folders, so that a node whose log is wiped still knows that the store exists.
        Births = new BirthStore(Path.Combine(context.FlockDirectory, "info-birth", $"{uuid}.birth"));
        var log = new DiskLogFile(Path.Combine(context.FlockDirectory, "info", $"{uuid}.log"));
        FormerLogs = log.FindOthers();
        Peers = new InfoPeers(context, ByteString.CopyFrom(Convert.FromHexString(uuid.ToString())), Births);
        _transport = new RaftTransport(Peers, Births, changed, Ended);
        Keeper = new KeeperDriver(log, Births, _transport, options, context.Clock, reporter, changed);
        Locator = new Locator(this);
        _roster = new RosterDriver(Keeper, _transport, Peers, options, context.Clock, reporter);
        _birth = new BirthDriver(context, this, reporter);
    }

    public Id128 Uuid { get; }

    public CancellationToken Ended { get; }

    public BirthStore Births { get; }

    /// <summary>Logs that this node kept under other uuids, before its flock was absorbed.</summary>
    public IReadOnlyList<string> FormerLogs { get; }

    public InfoPeers Peers { get; }

    public KeeperDriver Keeper { get; }

    public Locator Locator { get; }

    public IEnumerable<string> Warnings => InfoWarnings.Of(this, _transport.IsLost, _birth.VetoedBy, _context.Clock.Now(), _startedAt, _options.WarnAfter);

    /// <summary>Runs until <see cref="EndAsync"/> is called or the node stops.</summary>
    public async Task RunAsync()
    {
        Task[] loops = [Keeper.RunAsync(Ended), MaintainAsync(), FollowViewAsync()];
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
        if (!Births.Learn(location))
            return;
        Births.Save();
        Keeper.Wake();
        _changed.Raise();
    }

    public Location Locate(Location? known)
    {
        Learn(known);
        return new Location { Birth = Births.Birth, Roster = Births.Roster, Leader = Keeper.View.Leader };
    }

    public async Task<Agreement> AgreeAsync(Proposal proposal, CancellationToken cancellationToken) =>
        Births.Agree(proposal, Births.Birth is null && await Keeper.MayHaveDataAsync(cancellationToken));

    public async Task<Keeper> EnlistAsync(CancellationToken cancellationToken)
    {
        var (replica, facts) = (await Keeper.EnlistAsync(cancellationToken), _context.Facts);
        return replica == 0
            ? throw new RpcException(new Status(StatusCode.Unavailable, "This node can't write a log."))
            : new Keeper { Replica = replica, Node = ByteString.CopyFrom(facts.Id.ToArray()), Name = facts.Name, Address = facts.Address.ToString(), Rack = facts.Rack };
    }

    public Delivered Deliver(NodeId sender, RaftBatch batch)
    {
        if (batch.Store != Births.Birth?.Store)
            return new Delivered();
        foreach (var message in batch.Messages)
            _transport.Remember(message.From, sender);
        Keeper.Post((replica, now) =>
        {
            foreach (var message in batch.Messages.Where(message => replica.Raft.Log.Roster.Keepers.All(it => it.Replica != message.From || InfoPeers.IdOf(it) == sender)))
                replica.Raft.Receive(now, message);
        });
        return Keeper.View.Replica is { } id ? new Delivered { Replica = id } : new Delivered();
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
                reply.Status = _roster.MarkLost(reply.Status);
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

    private async Task MaintainAsync()
    {
        while (true)
        {
            var change = _changed.Next;
            var pause = Births.Birth is null ? await SeekBirthAsync() : await TendAsync();
            Births.Save();
            await Task.Delay(BusyPause, _context.Clock.Time, Ended);
            await Signal.WaitAsync(change, pause, _context.Clock, Ended);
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
            return await _roster.StepAsync(Ended) ? TimeSpan.Zero : LeaderPause;
        if (own.Leader is not null)
            return IdlePause;
        // A node that is not a keeper asks only when its roster may be out of date, or when others rely on it.
        var isInDoubt = own.Replica != 0 || roster.Keepers.Any(keeper => Peers.IsAway(keeper) || InfoPeers.IdOf(keeper) == view.Self);
        if (isInDoubt || view.Voters.Contains(view.Self))
            await SearchAsync(isInDoubt ? LeaderPause : IdlePause);
        Keeper.Retire(Births.Roster!);
        return isInDoubt ? _options.ElectionTimeout : IdlePause;
    }

    // The pause grows with the flock, so that all nodes together ask about a hundred times a second at most.
    private async Task SearchAsync(TimeSpan pause)
    {
        if (_context.Clock.Now() < _searchAt)
            return;
        await Locator.SearchAsync(Ended);
        var view = Peers.View;
        _searchAt = _context.Clock.Now() + (pause / 2) + (view.Voters.Contains(view.Self) ? TimeSpan.Zero : TimeSpan.FromMilliseconds(Random.Shared.Next(20 * view.Size)));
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
