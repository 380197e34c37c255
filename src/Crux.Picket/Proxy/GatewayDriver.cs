using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Threading.Channels;
using Crux.Contracts;
using Crux.Contracts.Instances;
using Crux.Gateway;
using Crux.Launcher.Launching;
using Crux.Linux;
using Crux.Node.Systems;
using Crux.Picket.Discovery;
using Crux.Picket.Hosting;
using Crux.Plumbing;

namespace Crux.Picket.Proxy;

/// <summary>Keeps a gateway running while the node needs one, and tells it the routes, the rules and the members.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class GatewayDriver
{
    /// <summary>So long the gateway stays after the last request for it.</summary>
    private const int LingerMs = 60_000;

    /// <summary>A gateway that is away for longer gets a warning.</summary>
    private const int PatienceMs = 15_000;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(1),
        StartLimit = TimeSpan.FromSeconds(30);

    private readonly NodeContext _node;
    private readonly PicketSystem _picket;
    private readonly GatewayLinks _links;
    private readonly GatewayStarter _starter;
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(1);
    private readonly ConcurrentDictionary<NodeId, TunnelCaller> _callers = [];
    private readonly ConcurrentDictionary<StartingInstance, bool> _starting = [];
    private long _serial,
        _ingressSerial,
        _wantedUntilMs,
        _seenMs = long.MaxValue;
    private volatile string? _failure;
    private volatile IngressState? _ingress;
    private volatile KnownInstances? _known;
    private volatile HashSet<(string Horde, string Service)> _routed = [];

    public GatewayDriver(NodeContext node, PicketSystem picket, PicketReporter reporter)
    {
        _node = node;
        _picket = picket;
        Folder = new(Path.Combine(Path.GetFullPath(node.FlockDirectory), "gateway"));
        States = new(node);
        _links = new(node, reporter);
        _starter = new(picket, Folder, () => _ingress is { HttpPort: > 0 });
    }

    public GatewayFolder Folder { get; }

    public GatewayStates States { get; }

    public GatewayLinks Links => _links;

    /// <summary>What the gateway needs to serve routes. While it is null, a running gateway keeps what it has.</summary>
    public IngressState? Ingress
    {
        get => _ingress;
        set
        {
            _ingress = value;
            Volatile.Write(ref _ingressSerial, Interlocked.Increment(ref _serial));
            _changes.Writer.TryWrite(true);
        }
    }

    /// <summary>Whether an instance may have to start here quickly, such as one that is asleep. A running gateway then stays.</summary>
    public Func<bool> AwaitsInstance { get; set; } = () => false;

    /// <summary>Whether the gateway has acted on <see cref="Ingress"/>.</summary>
    public bool HasTakenIngress => _links.IsConnected && _links.Listening.Serial >= Volatile.Read(ref _ingressSerial);

    /// <summary>What its name server knows of single instances. While it is null, a running gateway keeps what it has.</summary>
    public KnownInstances? KnownInstances
    {
        get => _known;
        set
        {
            _known = value;
            _changes.Writer.TryWrite(true);
        }
    }

    /// <summary>Why connections fail now.</summary>
    public IEnumerable<string> Troubles
    {
        get
        {
            if (_failure is not null || Libc.BootMs - Volatile.Read(ref _seenMs) > PatienceMs)
                yield return NotRunning;
            foreach (var address in _links.IsConnected ? _links.Listening.Taken : [])
                yield return HostUses.Taken(address);
        }
    }

    private string NotRunning =>
        "The gateway is not running, so 'uses', routes and the names of private networks fail. "
        + (_failure ?? $"Read {GatewayKeeper.LogIn(_picket.Link.Folder)}.");

    private IEnumerable<(InstanceSpec Spec, uint User)> Instances =>
        _starting
            .Keys.Select(it => (it.Spec, it.User))
            .Concat(
                _picket
                    .Board.Current.Where(it => it.Status.Phase != InstancePhase.Stopped)
                    .Select(it => (it.View.Spec, it.View.State.User))
            );

    // Other nodes call its ports without asking again, so a gateway that has been started stays for them.
    private bool IsWanted =>
        Libc.BootMs < Volatile.Read(ref _wantedUntilMs)
        || _ingress is { HttpPort: > 0 }
        || (_picket.Last.HasGateway && AwaitsInstance())
        || Instances.Any(it =>
            it.Spec.PrivateNetwork || it.Spec.Uses.Count > 0 || (it.Spec.Ports.Count > 0 && _picket.Last.HasGateway)
        );

    public Task RunAsync(CancellationToken stopping) =>
        Loops.UntilFirstEndsAsync(stopping, token => SignalAsync(_picket.Board.WatchAsync(token)), KeepAsync);

    /// <summary>Has the ports of an instance opened before it starts. They stay open at least until the result is disposed.</summary>
    /// <exception cref="InstanceRefusedException">A port is in use, or the gateway does not start.</exception>
    public async Task<IDisposable?> ReserveAsync(InstanceSpec spec, uint user, CancellationToken cancellationToken)
    {
        if (spec.Uses.Count == 0 && !spec.PrivateNetwork)
            return null;
        var starting = new StartingInstance(this, spec, user);
        _starting[starting] = true;
        // A new state goes through all instances. Most starts in a private network add nothing to it.
        if (!spec.PrivateNetwork || !_links.IsConnected || !UsedBy(spec).All(_routed.Contains))
            _changes.Writer.TryWrite(true);
        try
        {
            // In a private network, connections wait for the gateway.
            var taken = spec.PrivateNetwork ? [] : (await DemandAsync(cancellationToken)).Taken;
            var problem = HostUses.FindProblem(ListHostUses([(spec, user)]), ListHostUses(Instances), taken);
            return problem is null ? starting : throw new InstanceRefusedException(problem);
        }
        catch
        {
            starting.Dispose();
            throw;
        }
    }

    /// <summary>Lets another node's gateway open tunnels. Returns the answer for it; null if another node has that key.</summary>
    /// <exception cref="InstanceRefusedException">The gateway does not start.</exception>
    public async Task<Introduction?> AdmitAsync(
        Member member,
        Google.Protobuf.ByteString pin,
        CancellationToken cancellationToken
    )
    {
        lock (_callers)
        {
            if (_callers.Any(it => it.Key != member.Id && it.Value.Pin == pin))
                return null;
            _callers[member.Id] = new()
            {
                Node = member.Id.ToString(),
                Pin = pin,
                Host = member.Address.WithPort(0).ToString(),
            };
        }
        var listening = await DemandAsync(cancellationToken);
        return new()
        {
            Pin = _links.Pin,
            Port = listening.TunnelPort,
            Protocol = ProtocolVersion.Current,
        };
    }

    /// <summary>Waits until a gateway runs, and has acted on all that this node knows now.</summary>
    /// <exception cref="InstanceRefusedException">It does not start.</exception>
    public async Task<OpenListeners> DemandAsync(CancellationToken cancellationToken)
    {
        Volatile.Write(ref _wantedUntilMs, Libc.BootMs + LingerMs);
        var serial = Interlocked.Increment(ref _serial);
        _changes.Writer.TryWrite(true);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(StartLimit);
        try
        {
            return await _links.WhenAsync(serial, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new InstanceRefusedException(NotRunning);
        }
    }

    private static IEnumerable<(string Horde, string Service)> UsedBy(InstanceSpec spec)
    {
        var horde = HordeNames.HordeOf(spec.Instance);
        return spec.Uses.Select(use => (horde, use.Service));
    }

    private List<HostUse> ListHostUses(IEnumerable<(InstanceSpec Spec, uint User)> instances) =>
        HostUses.Of(instances.Select(it => (it.Spec, _picket.Last.Group != 0 ? it.User : Libc.EffectiveUser())));

    private async Task SignalAsync<T>(IAsyncEnumerable<T> changes)
    {
        await foreach (var _ in changes)
            _changes.Writer.TryWrite(true);
    }

    private async Task KeepAsync(CancellationToken stopping)
    {
        // Before that, it would seem that no instance needs the running gateway.
        await _picket.Board.WatchAsync(stopping).AnyAsync(stopping);
        for (; ; await _changes.Reader.ReadAsync(stopping))
        {
            while (IsWanted)
                await ServeAsync(stopping);
            _failure = null;
            Volatile.Write(ref _seenMs, long.MaxValue);
            _callers.Clear();
            await _starter.RetireAsync(stopping);
        }
    }

    // Returns when the gateway is no longer wanted.
    private async Task ServeAsync(CancellationToken stopping)
    {
        Socket listener;
        try
        {
            Directory.CreateDirectory(Folder.Root, Modes.Private);
            _links.Pin = TunnelKey.Prepare(Folder, renew: _links.Pin.IsEmpty && await IsKeyUnusedAsync(stopping));
            listener = Folder.Listen(GatewayFolder.NodeSocket);
            _failure = null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or SocketException)
        {
            _failure = problem.Message;
            await Task.Delay(LookPeriod, stopping);
            return;
        }
        Volatile.Write(ref _seenMs, Libc.BootMs);
        await Loops.UntilFirstEndsAsync(
            stopping,
            token => _links.RunAsync(listener, token),
            _starter.RunAsync,
            PublishAsync,
            LoadHordesAsync,
            token => SignalAsync(_node.View.WatchAsync(token)),
            token => SignalAsync(_node.Rules.WatchAsync(token))
        );
    }

    // A running gateway keeps the key that it has loaded, and other nodes would refuse it. Only the launcher knows whether one runs,
    // and a node without instances has not asked it yet.
    private async Task<bool> IsKeyUnusedAsync(CancellationToken cancellationToken)
    {
        _picket.Link.Demand();
        try
        {
            await _picket.Link.WhenAsync(1, cancellationToken);
            return !_picket.Last.HasGateway && _picket.Link.Losses == 0;
        }
        catch (InstanceRefusedException)
        {
            return false;
        }
    }

    private async Task PublishAsync(CancellationToken cancellationToken)
    {
        using var watches = new ServiceWatches(_node.Reeve, () => _changes.Writer.TryWrite(true));
        await using var timer = _node.Clock.Time.CreateTimer(
            _ => _changes.Writer.TryWrite(true),
            null,
            LookPeriod,
            LookPeriod
        );
        for (; IsWanted; await _changes.Reader.ReadAsync(cancellationToken))
        {
            // First, so that the state has all that was asked for with this serial.
            var serial = Volatile.Read(ref _serial);
            // A start from now on may be missing from this state, so it must ask for another.
            _routed = [];
            var instances = Instances.ToList();
            var used = instances.SelectMany(it => UsedBy(it.Spec)).ToHashSet();
            var ingress = _ingress;
            used.UnionWith(ingress?.Uses.Select(use => (HordeNames.HordeOf(use.Caller), use.Service)) ?? []);
            watches.Follow([
                .. used.SelectMany(it => States.QueryOf(it.Horde, it.Service).Candidates)
                    .Select(selector => selector.ToString()),
            ]);
            var state = await States.ComposeAsync(used, cancellationToken);
            state.Serial = serial;
            state.Ingress = ingress;
            state.Instances = _known;
            state.HostUses.AddRange(ListHostUses(instances));
            // The gateway keeps a node that has left for as long as it may return.
            foreach (var left in _callers.Keys.Where(id => _node.View.Current.Find(id) is null))
                _callers.TryRemove(left, out _);
            state.Callers.AddRange(_callers.Values);
            _links.Publish(state);
            _routed = used;
            if (_links.IsConnected)
                Volatile.Write(ref _seenMs, Libc.BootMs);
        }
    }

    // A horde's peers are part of its rules, and a node reads them only when it needs them.
    private async Task LoadHordesAsync(CancellationToken cancellationToken)
    {
        await _picket
            .Board.WatchAsync(cancellationToken)
            .AnyAsync(
                instances => instances.Any(it => HordeNames.HordeOf(it.View.Spec.Instance).Length > 0),
                cancellationToken
            );
        while (_node.Operators.Hordes is { } hordes && _node.Rules.Current.Peers is null)
        {
            await hordes.LoadAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(LookPeriod, cancellationToken);
        }
        await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
    }

    private sealed class StartingInstance(GatewayDriver driver, InstanceSpec spec, uint user) : IDisposable
    {
        public InstanceSpec Spec => spec;

        public uint User => user;

        public void Dispose()
        {
            driver._starting.TryRemove(this, out _);
            // Otherwise no port of the machine is held for it, and the next periodic look is early enough.
            if (!spec.PrivateNetwork)
                driver._changes.Writer.TryWrite(true);
        }
    }
}
