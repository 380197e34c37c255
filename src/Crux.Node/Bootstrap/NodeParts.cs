using Crux.Listening;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Events;
using Crux.Machines.Health;
using Crux.Machines.Registry;
using Crux.Node.Confab;
using Crux.Node.Flock;
using Crux.Node.Security;
using Crux.Node.Systems;
using Crux.Services;
using Crux.Services.Health;
using Crux.Services.Operator;
using Crux.Services.Reeve;
using Crux.Services.Steward;
using Crux.Services.Trust;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Crux.Node.Bootstrap;

/// <summary>Everything that a node has around its <see cref="NodeCore"/>, wired and not yet started. The only place that knows all parts.</summary>
internal sealed class NodeParts : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly NodeCore _core;
    private readonly PeerConnections _connections;
    private readonly PeerChannels _channels;
    private readonly FlockOrderDesk _desk;
    private readonly AuditTrail _audit;
    private readonly OperatorBoard _operators;
    private readonly KeyGenerations _generations;
    private readonly BannedKeys _banned;
    private readonly AddressWatch _addressWatch;
    private readonly SocketWatch _socketWatch;
    private bool _servicesStopped;
    private Task[] _heeding = [];
    private Task _watchingOver = Task.CompletedTask;
    private Task _watchingAddress = Task.CompletedTask;
    private Task _watchingSocket = Task.CompletedTask;

    /// <summary>Wires them to <paramref name="core"/>, which stays the caller's; its flock may have found the others already.</summary>
    public NodeParts(
        NodeCore core, CruxNodeOptions options, IReadOnlyList<SystemEntry> systems, INodeNetwork network, BootReport boot, OperatorEvents events, LogLevelOverrides levels,
        MonotonicClock clock, ILoggerFactory loggers)
    {
        (_core, Events) = (core, events);
        var (identity, doors, flock, memory) = core;
        var view = core.Members;
        _desk = new FlockOrderDesk(flock, view) { OtherNetworks = core.OtherNetworks };
        _operators = new OperatorBoard(memory.OperatorKey);
        foreach (var order in memory.Orders)
            Learn(order);
        var operators = new OperatorConnections(_operators, loggers);
        var tls = new PeerTls(identity, view, _operators);
        _connections = new PeerConnections(view);
        _channels = new PeerChannels(tls, flock.Address, Seek, network);
        var door = new PeerDoor(view, hosts => view.SeekAsync(hosts, everybody: false));
        var facts = new NodeFacts
        {
            Id = identity.Id,
            Name = options.Name,
            Address = flock.Address,
            Rack = options.Rack,
            FlockId = options.FlockId,
            Group = options.Flock,
            Version = NodeCore.DaemonVersion,
        };
        Heartbeater = new HeartbeaterDriver(view, options.FlockId, new HealthOptions(), clock, loggers);
        Reeve = new ReeveDriver(view, Heartbeater, _channels, new ReeveOptions(), clock, loggers);
        Healthminder = new HealthminderDriver(view, _channels, new HealthHistoryOptions(), memory.History, clock, loggers);
        Steward = new StewardDriver(view, Reeve, Healthminder, options.Steward, clock, loggers) { Isolated = () => Unheeded(flock.StepDownAsync()) };
        var board = new RuleBoard();
        _audit = new AuditTrail(memory.Audit.Kept, memory.Audit.Append, memory.Audit.Problem, clock.Time);
        // What a crash kept from the record the flock's machine still remembers.
        foreach (var order in memory.Orders)
            _audit.Note(order);
        Trust = new TrustDriver(
            memory.Store, memory.Rules, memory.Lineage, memory.Orders, identity.Signer, _desk, _channels, view, board, clock, loggers);
        _generations = new KeyGenerations(
            clock.Time, options.KeyPeriod, memory.Keys, book => KeepKeys(options, book), () => Reeve.Current.Steward == StewardPhase.Ready)
        {
            Stuck = new BootReporter(loggers.CreateLogger(BootReporter.Category), events).NotWritten,
        };
        _banned = new BannedKeys(board, view, _generations);
        _addressWatch = new AddressWatch(flock.Address, options, () => flock.Current, network, clock, new AddressReporter(loggers.CreateLogger(AddressReporter.Category), events));
        _socketWatch = new SocketWatch(Path.GetFullPath(options.Socket), clock.Time, loggers.CreateLogger(BootReporter.Category), events);
        Systems = new RunningSystems(systems, new NodeContext
        {
            Options = options,
            Facts = facts,
            FlockDirectory = FlockStore.DirectoryOf(options.StateDirectory, new BlocId(options.Bloc), options.Flock),
            View = view,
            Peers = _channels,
            Certificate = identity.Certificate,
            Orders = _desk,
            Operators = _operators,
            Heartbeater = Heartbeater,
            Healthminder = Healthminder,
            Reeve = Reeve,
            Rules = board,
            Calls = new CallLog(clock.Time),
            Events = events,
            Clock = clock,
            Loggers = loggers,
        });
        var places = NodePlaces.Within(FileLimit.Read());
        Local = new LocalHost(
            options.Socket,
            doors.Local,
            places.Local,
            operators,
            new OperatorGate(_operators, options.SocketRole, options.SocketGroupRole, loggers, Systems.OperatorServices, Systems.ProcessServices) { Flock = options.Flock, Instances = Systems.Context.InstanceUsers },
            clock.Time,
            loggers,
            services => Systems.AddServices(services)
                .AddSingleton<ILocalNames>(new InstanceNames(Systems.Context.InstanceUsers, new HordeClaims(memory.Names, () => _operators.Hordes)))
                .AddSingleton(door)
                .AddSingleton(new CallProbe(_channels.OpenSeparate))
                .AddSingleton(clock.Time)
                .AddSingleton(facts)
                .AddSingleton<IBootReport>(boot)
                .AddSingleton<ITrafficReport>(new FlockTraffic(flock))
                .AddSingleton<IRegistryReport>(new RegistryReport(view, Reeve, _channels))
                .AddSingleton<IOrderDesk>(_desk)
                .AddSingleton<IKeyDesk>(new FlockKeyDesk(flock))
                .AddSingleton(events)
                .AddSingleton(levels)
                .AddSingleton(board)
                .AddSingleton(Systems.Context.Calls)
                .AddSingleton(_audit)
                .AddSingleton(Trust)
                .AddSingleton(_generations)
                .AddCruxLocalServices(view, Heartbeater, Reeve, identity.Statements, Healthminder, _channels)
                .AddOperator(),
            routes =>
            {
                routes.MapCruxLocalServices();
                routes.MapOperator();
                Systems.MapOperatorServices(routes);
            });
        Peers = new PeerHost(
            flock.Address, doors.Peers, places.Peers, tls, new HandshakeGuard(TimeProvider.System), door, _connections, operators, loggers,
            services => Systems.AddServices(services).AddSingleton(board).AddSingleton(_generations).AddCruxPeerServices(view, Steward, Healthminder),
            routes =>
            {
                routes.MapCruxPeerServices();
                Systems.MapPeerServices(routes);
            });
    }

    public NodeId Id => _core.Identity.Id;

    public FlockDriver Flock => _core.Flock;

    /// <summary>The flock, as everybody but its driver sees it.</summary>
    public IGroupView View => _core.Members;

    public HeartbeaterDriver Heartbeater { get; }

    public ReeveDriver Reeve { get; }

    public StewardDriver Steward { get; }

    public HealthminderDriver Healthminder { get; }

    public TrustDriver Trust { get; }

    public RunningSystems Systems { get; }

    public LocalHost Local { get; }

    public PeerHost Peers { get; }

    public OperatorEvents Events { get; }

    private void Seek(IReadOnlyList<NetAddress> hosts, bool everybody) => Unheeded(_core.Members.SeekAsync(hosts, everybody));

    // A question to the flock is refused only where the node stops, or where many ask already: then who asks comes again.
    private static void Unheeded(Task question) =>
        _ = question.ContinueWith(static asked => asked.Exception, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    /// <summary>Begins to act on what the flock tells, and builds what serves the other nodes.</summary>
    public async Task FollowFlockAsync(CancellationToken cancellationToken)
    {
        Trust.Start();
        var news = _core.News;
        _heeding =
        [
            HeedAsync(news.ToObey, ObeyAsync),
            // A newcomer may have a hundred orders by now, each a flush of the disk: the servers don't wait for that.
            Task.Run(() => HeedAsync(news.ToRecord, RecordAsync), CancellationToken.None),
            HeedAsync(news.Alarms, AlarmAsync),
            _banned.RunAsync(_stopping.Token),
            FollowViewAsync(),
            KeepVoterLinksAsync(),
        ];
        _watchingAddress = _addressWatch.RunAsync(_stopping.Token);
        _watchingSocket = _socketWatch.RunAsync(_closing.Token);
        _generations.Start();
        await Peers.StartAsync(cancellationToken);
    }

    /// <summary>Drains, says goodbye to the flock, and closes.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _closing.CancelAsync();
        await Local.StopAsync(cancellationToken);
        await Systems.StopAsync();
        // The goodbye before the steward ends: the others then know who leads next when their streams break.
        await Flock.StopAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await StopServicesAsync();
        _channels.Dispose();
        await Peers.StopAsync(cancellationToken);
    }

    /// <summary>Gives a start up. Nothing is there to drain; but the flock starts first, and may have taken this node in.</summary>
    public async Task WithdrawAsync()
    {
        await Flock.StopAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await AbortAsync();
    }

    /// <summary>Closes every socket with no goodbye.</summary>
    public async Task AbortAsync()
    {
        await _closing.CancelAsync();
        await Flock.AbortAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(Peers.AbortAsync(), Local.AbortAsync());
        await Systems.StopAsync();
        _channels.Dispose();
    }

    /// <summary>Gives everything back; call after <see cref="StopAsync"/> or <see cref="AbortAsync"/>.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_stopping.CancelAsync(), _closing.CancelAsync());
        await Systems.DisposeAsync();
        await Flock.DisposeAsync();
        await StopServicesAsync();
        // Whoever watches over the node has heard of what ended it, and of a lost address or socket; of nothing that broke while it stopped.
        await Task.WhenAll(_heeding).ConfigureAwait(_watchingOver.IsFaulted ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None);
        await Task.WhenAll(_watchingAddress, _watchingSocket).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _channels.Dispose();
        await Task.WhenAll(Peers.DisposeAsync().AsTask(), Local.DisposeAsync().AsTask());
        _generations.Dispose();
        _stopping.Dispose();
        _closing.Dispose();
    }

    /// <summary>Ends as soon as one of the loops does; faulted where an invariant broke or the node's address or socket was lost. Call once all have started.</summary>
    public Task WatchOverAsync() => _watchingOver = Task.WhenAny(
        Flock.Completion, Heartbeater.Completion, Reeve.Completion, Steward.Completion, Healthminder.Completion, Trust.Completion, Systems.Completion, _watchingAddress, _watchingSocket, WatchHeedingAsync()).Unwrap();

    // Some end in good order when the flock breaks, and must not come before its fault.
    private async Task WatchHeedingAsync()
    {
        await foreach (var ended in Task.WhenEach(_heeding))
            await ended;
    }

    private void KeepKeys(CruxNodeOptions options, KeyBook book)
    {
        KeyBookFile.Write(FlockStore.DirectoryOf(options.StateDirectory, new BlocId(options.Bloc), options.Flock), book);
        Events.Publish("service", $"Processes of this node take new keys: generation {book.Highest}.");
    }

    private async Task StopServicesAsync()
    {
        if (_servicesStopped)
            return;
        _servicesStopped = true;
        await Trust.DisposeAsync();
        await Reeve.DisposeAsync();
        await Steward.DisposeAsync();
        await Healthminder.DisposeAsync();
        await Heartbeater.DisposeAsync();
    }

    private async Task KeepVoterLinksAsync()
    {
        var links = new VoterLinks(View, _channels, () => Unheeded(Flock.SeekVotersAsync()), Systems.Context.Clock.Time);
        try
        {
            await links.RunAsync(_stopping.Token);
        }
        catch (OperationCanceledException)
        {
            // The node stops.
        }
    }

    // Who has left the view has no business here: neither its connections nor ours to it outlive the news.
    private async Task FollowViewAsync()
    {
        await foreach (var snapshot in View.WatchAsync(CancellationToken.None))
        {
            _channels.Keep(snapshot);
            _connections.Keep(snapshot);
        }
    }

    // The book takes none that is older than the one that holds.
    private void Learn(OperatorOrder order)
    {
        if (order.Kind == OrderKind.Operators && OperatorRoster.TryRead(order.Payload.Span, out var roster))
            _operators.Show(roster);
    }

    // Another uuid, another flock: what was ordered before is not for it.
    private async Task RelearnOperatorsAsync()
    {
        try
        {
            _operators.Show((await _desk.GetAuthorityAsync(_stopping.Token)).Roster);
        }
        catch (InvalidOperationException)
        {
            _operators.Show(OperatorRoster.Empty);
        }
    }

    private async Task HeedAsync(IAsyncEnumerable<FlockEvent> queue, Func<FlockEvent, Task> heed)
    {
        try
        {
            await foreach (var news in queue.WithCancellation(_stopping.Token))
                await heed(news);
        }
        catch (OperationCanceledException)
        {
            // The node stops.
        }
    }

    private async Task ObeyAsync(FlockEvent news)
    {
        if (news is OrderTaken taken)
        {
            Learn(taken.Order);
            await Trust.LearnAsync(taken.Order, _stopping.Token);
        }
        if (news is FlockSealed birth)
        {
            await RelearnOperatorsAsync();
            await Trust.EnterAsync(birth.Uuid, _stopping.Token);
        }
    }

    private Task RecordAsync(FlockEvent news)
    {
        _audit.Note(((OrderTaken)news).Order);
        return Task.CompletedTask;
    }

    private Task AlarmAsync(FlockEvent news)
    {
        _desk.Note(news);
        Events.Publish("alarm", news.Text);
        return Task.CompletedTask;
    }
}
