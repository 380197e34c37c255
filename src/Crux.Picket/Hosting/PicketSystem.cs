using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Crux.Contracts;
using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Launcher.Disks;
using Crux.Launcher.Launching;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Machines.Registry;
using Crux.Node.Bootstrap;
using Crux.Node.Systems;
using Crux.Picket.Checks;
using Crux.Picket.Discovery;
using Crux.Picket.Kernel;
using Crux.Picket.Tracking;
using Crux.Services;

namespace Crux.Picket.Hosting;

/// <summary>The unprivileged half of picket. It asks the launcher for processes, checks them, and registers them.</summary>
/// <remarks>Unless the node is told of a launcher, it starts the program <c>fulcrum</c> beside this assembly when the first instance starts.</remarks>
public sealed class PicketSystem : INodeSystem, IPicket, IDisposable
{
    /// <summary>Further starts wait, so that the launcher always has room for leases and stops.</summary>
    private const int MaxStarts = 16;

    private readonly NodeContext _context;
    private readonly LauncherLink _launcher;
    private readonly StatusBoard _board;
    private readonly Registrar _registrar;
    private readonly StageDriver _stages;
    private readonly TemplateDriver _templates;
    private readonly KernelDriver _kernel;
    private readonly SemaphoreSlim _starts = new(MaxStarts);

    // A lease may arrive before or during the start of its instance.
    private readonly ConcurrentDictionary<string, long> _leases = new();
    private readonly TaskCompletionSource _hasInstances = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HashSet<uint> _users = [];
    private uint _sharedWith;
    private volatile IReadOnlyList<string> _warnings = [];

    /// <summary>Creates the system for a node.</summary>
    public PicketSystem(NodeContext context)
    {
        _context = context;
        CheckSettings(context.Options);
        NetworkRange = RangeOf(context.Options);
        var reporter = new PicketReporter(context.Loggers.CreateLogger("Crux.Picket"));
        _launcher = new LauncherLink(context.Options, context.Clock.Time, reporter);
        _board = new StatusBoard(
            new Checker(_launcher, context.Facts.Address.ToIPAddress(), context.Clock.Time),
            reporter,
            context.Clock.Time
        );
        _stages = new StageDriver(context.Heartbeater);
        _templates = new TemplateDriver(context, _board, _launcher, reporter);
        _kernel = new KernelDriver(_board, context.Clock);
        _registrar = new Registrar(context.Heartbeater, context.Clock.Time, reporter);
    }

    /// <inheritdoc/>
    public IEnumerable<string> Warnings =>
        _warnings
            .Prepend(Consent.Problem)
            .Prepend(_launcher.Problem ?? LauncherVersion.FindRefusal(Last) ?? Last.NetworkProblem)
            .Where(text => text.Length > 0);

    /// <summary>Whether this machine has the program that runs containers.</summary>
    public static bool HasContainerRuntime => Spawner.FindTool(Container.Runtime) is not null;

    /// <inheritdoc/>
    /// <remarks>A launcher that the node has yet to start will have the node's rights.</remarks>
    public bool HasPrivateNetworks =>
        Last.Revision > 0
            ? Last.Features.Contains(LauncherVersion.PrivateNetworks)
            : Libc.EffectiveUser() == 0 && ReservedUsers.Range.Count > 0 && NetworkTable.IsPossible;

    /// <inheritdoc/>
    public IEnumerable<string> ContainerAttributes =>
        NodeNeeds
            .Offered(LauncherVersion.Of(Last), ContainerInit.FindProgram() is not null, Grants)
            .Concat(
                !HasProvedLinks && _board.Current.Any(it => it.Status.LacksAddress) ? [NodeNeeds.UnprovedLinks] : []
            )
            .Concat(CanReplicate ? [NodeNeeds.Replicas] : []);

    /// <inheritdoc/>
    public IReadOnlyList<VolumeStatus> Volumes { get; private set; } = [];

    /// <summary>How often the kernel has enforced each instance's limits, by its id. The counts are a few seconds old.</summary>
    public IReadOnlyDictionary<string, KernelCounts> KernelTotals => _kernel.Totals;

    internal StatusBoard Board => _board;

    internal StageDriver Stages => _stages;

    /// <summary>The operator's setting; null if there is none.</summary>
    internal InstanceRange? NetworkRange { get; }

    /// <summary>See <see cref="NodeNeeds.UnprovedLinks"/>.</summary>
    internal bool HasProvedLinks { get; set; }

    /// <summary>Gives a private instance its address before it starts. The result is disposed when the start has ended.</summary>
    internal Func<InstanceSpec, CancellationToken, Task<AddressLease?>>? Addressing { get; set; }

    public LauncherLink Link => _launcher;

    /// <summary>What the launcher has reported last; empty while none has.</summary>
    public Snapshot Last { get; private set; } = new();

    /// <summary>Gets an instance's uid before its first process starts, and may refuse it. The result is disposed when the start has ended.</summary>
    internal Func<InstanceSpec, uint, CancellationToken, Task<IDisposable?>>? Starting { get; set; }

    // Only for the planner and for warnings. Until a launcher has reported, the node reads the file itself.
    private Consent Consent =>
        Last.Revision > 0 ? Last.Consent ?? new() : new ConsentFile(_context.Options.Consent).Last;

    // A node that starts its launcher only when it needs one can just guess until then.
    private bool CanReplicate =>
        Last.Revision > 0
            ? Last.CanReplicate
            : Libc.EffectiveUser() == 0 && File.Exists("/proc/drbd") && Spawner.FindTool("drbdadm") is not null;

    // No other machine reaches the ports of a node on loopback.
    private IEnumerable<string> Grants =>
        _context.Facts.Address.IsLoopback ? Consent.Grants.Union([PortConsent.All]) : Consent.Grants;

    /// <summary>Simulates a power loss for the instances of a stopped node, and leaves no process or cgroup. See <see cref="LauncherHost.KillAll(string)"/>.</summary>
    public static void KillAll(string stateDirectory) => LauncherHost.KillAll(LauncherHost.FolderOf(stateDirectory));

    /// <inheritdoc/>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Task[] loops =
        [
            _launcher.RunAsync(Apply, ending.Token),
            FollowVerdictsAsync(ending.Token),
            RegisterAsync(ending.Token),
            _stages.RunAsync(ending.Token),
            _templates.RunAsync(ending.Token),
            _kernel.RunAsync(ending.Token),
            _launcher.ProbeAsync(_board.LookForExits, ending.Token),
        ];
        var first = await Task.WhenAny([.. loops, _board.Completion]);
        await ending.CancelAsync();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _launcher.Close();
        _board.Dispose();
        await first;
    }

    /// <summary>Throws the <see cref="Node.NodeStartException"/> that a start with these settings would.</summary>
    public static void CheckSettings(Node.CruxNodeOptions options)
    {
        RangeOf(options);
        if (!string.IsNullOrEmpty(options.Consent) && !string.IsNullOrEmpty(options.Launcher))
            throw new Node.NodeStartException(
                "--consent has no effect with --launcher. Give it to 'fulcrum launcher', or use /etc/crux/consent."
            );
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<Services.Operator.Finding>> ExamineAsync(CancellationToken cancellationToken) =>
        PicketFindings.Of([("launcher", _launcher.Problem), ("forwarding", Last.NetworkProblem)]);

    /// <inheritdoc/>
    public async IAsyncEnumerable<Standing> FollowBootAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        if (_launcher.IsNeeded)
        {
            yield return Standing.Waiting($"the launcher in {_launcher.Folder}");
            await _board.WatchAsync(cancellationToken).AnyAsync(cancellationToken);
        }
        yield return Standing.Done;
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<IReadOnlyList<InstanceStatus>> WatchAsync(CancellationToken cancellationToken) =>
        _board
            .WatchAsync(cancellationToken)
            .Select(
                IReadOnlyList<InstanceStatus> (list) =>
                    [.. list.Where(instance => !instance.View.Spec.OneOff).Select(instance => instance.Status)]
            );

    /// <inheritdoc/>
    public async Task StartAsync(InstanceSpec spec, IReadOnlyList<string> paths, CancellationToken cancellationToken)
    {
        if (SpecRules.FindProblem(spec) is { } problem)
            throw new InstanceRefusedException(problem);
        _launcher.Demand();
        using var address = Addressing is null ? null : await Addressing(spec, cancellationToken);
        var range = address?.Range ?? NetworkRange ?? ProxiedNames.Addresses;
        (long Revision, IDisposable? Reserved) launched;
        long lease;
        await _starts.WaitAsync(cancellationToken);
        try
        {
            lease = _leases.GetValueOrDefault(spec.Id);
            launched = await LaunchAsync(address?.Spec ?? spec, range, paths, lease, cancellationToken);
        }
        finally
        {
            _starts.Release();
        }
        // The next start need not wait for the snapshot that shows this one. Until then, the reservation stands for it.
        using (launched.Reserved)
            await _launcher.WhenAsync(launched.Revision, cancellationToken);
        if (_leases.TryGetValue(spec.Id, out var newer) && newer > lease)
            await SendLeaseAsync(spec.Id, newer, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task UnpackAsync(
        string image,
        bool isLikeDocker,
        IReadOnlyList<string> paths,
        CancellationToken cancellationToken
    )
    {
        _launcher.Demand();
        await _starts.WaitAsync(cancellationToken);
        try
        {
            await using var call = await _launcher.OpenAsync(
                new Request { UnpackImage = image, LikeDocker = isLikeDocker },
                cancellationToken
            );
            await ArtifactSender.AnswerAsync(call, paths, cancellationToken);
        }
        finally
        {
            _starts.Release();
        }
    }

    /// <inheritdoc/>
    public async Task<MountState> InspectMountAsync(MountSpec mount, CancellationToken cancellationToken)
    {
        _launcher.Demand();
        await _launcher.WhenAsync(1, cancellationToken);
        return LauncherVersion.Of(Last) < ProtocolVersion.Current
            ? new()
            : (await _launcher.AskAsync(new Request { InspectMount = mount }, cancellationToken)).Mount;
    }

    /// <inheritdoc/>
    public Task RenderAsync(InstanceSpec spec, CancellationToken cancellationToken) =>
        _templates.RenderAsync(spec, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<ExecOutput> ExecAsync(
        ExecCall command,
        IAsyncEnumerable<TerminalInput> input,
        Func<CancellationToken, Task>? start,
        CancellationToken cancellationToken
    ) => new ExecCaller(this, command, input) { Start = start }.RunAsync(cancellationToken);

    /// <summary>The same in a running instance, as its user and without a terminal.</summary>
    public IAsyncEnumerable<ExecOutput> ExecAsync(
        string id,
        IEnumerable<string> command,
        IAsyncEnumerable<ReadOnlyMemory<byte>> input,
        CancellationToken cancellationToken
    ) =>
        ExecAsync(
            new() { Id = id, Command = { command } },
            input.Select(chunk => new TerminalInput { Keys = Google.Protobuf.ByteString.CopyFrom(chunk.Span) }),
            start: null,
            cancellationToken
        );

    /// <inheritdoc/>
    public async Task RemoveVolumeAsync(string id, CancellationToken cancellationToken)
    {
        if (_launcher.IsNeeded)
            await _launcher.WhenAsync(
                (await _launcher.AskAsync(new Request { RemoveVolume = id }, cancellationToken)).Revision,
                cancellationToken
            );
    }

    /// <inheritdoc/>
    public async Task StopAsync(string id, CancellationToken cancellationToken)
    {
        _leases.TryRemove(id, out _);
        if (_launcher.IsNeeded)
            await _launcher.WhenAsync(
                (await _launcher.AskAsync(new Request { Stop = id }, cancellationToken)).Revision,
                cancellationToken
            );
    }

    /// <inheritdoc/>
    public Task DiscardFilesAsync(string id, CancellationToken cancellationToken) =>
        _launcher.AskAsync(new Request { DiscardFiles = id }, cancellationToken);

    /// <inheritdoc/>
    public async Task ExtendLeaseAsync(string id, Instant until, CancellationToken cancellationToken)
    {
        // The launcher's clock is read first, so a pause between the two readings shortens the lease.
        var now = Libc.BootMs;
        var untilMs = now + (long)(until - _context.Clock.Now()).TotalMilliseconds;
        foreach (var expired in _leases.Where(lease => lease.Value < now))
            _leases.TryRemove(expired);
        _leases.AddOrUpdate(id, untilMs, (_, known) => Math.Max(known, untilMs));
        if (_launcher.IsNeeded)
            await SendLeaseAsync(id, untilMs, cancellationToken);
    }

    /// <inheritdoc/>
    public DiskRoom ReadDisk() => DiskRoom.Of(_launcher.Folder);

    /// <inheritdoc/>
    public Task<DiskUse> MeasureDiskAsync(bool prune, CancellationToken cancellationToken) =>
        new DiskMeter(_launcher, Path.GetFullPath(_context.FlockDirectory)).MeasureAsync(prune, cancellationToken);

    /// <inheritdoc/>
    public IReadOnlyList<ResourceUse> ReadUsage() => UsageReader.Read(_board.Current);

    /// <inheritdoc/>
    public IReadOnlyList<ResourceUse> ReadUsage(Func<InstanceStatus, bool> isWanted) =>
        UsageReader.Read(_board.Current.Where(it => isWanted(it.Status)));

    /// <inheritdoc/>
    public Task<long> NoteArchivedAsync(string id, long offset, CancellationToken cancellationToken) =>
        new LogReader(_launcher, _context.Clock.Time).NoteArchivedAsync(id, offset, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<OutputChunk> ReadLogAsync(
        string id,
        int tailLines,
        bool follow,
        CancellationToken cancellationToken,
        long sinceUnixMs = 0,
        long? from = null
    ) =>
        new LogReader(_launcher, _context.Clock.Time).ReadAsync(
            id,
            tailLines,
            follow,
            sinceUnixMs,
            from,
            cancellationToken
        );

    /// <inheritdoc/>
    public void Stage(IReadOnlyList<(string Instance, Staging Staging)> stages) => _stages.Apply(stages);

    /// <inheritdoc/>
    public void Dispose() => _board.Dispose();

    // Returns the first revision that shows the instance, and what Starting has reserved for it.
    private async Task<(long Revision, IDisposable? Reserved)> LaunchAsync(
        InstanceSpec spec,
        InstanceRange range,
        IReadOnlyList<string> paths,
        long leaseMs,
        CancellationToken cancellationToken
    )
    {
        await _launcher.WhenAsync(1, cancellationToken);
        if (LauncherVersion.FindRefusal(Last, SpecVersion.NeededBy(spec)) is { } refusal)
            throw new InstanceRefusedException(refusal);
        var start = new StartCall
        {
            Spec = spec,
            NodeName = _context.Facts.Name,
            NodeAddress = _context.Facts.Address.ToIPAddress().ToString(),
            Socket = Path.GetFullPath(_context.Options.Socket),
            SocketFolder = SocketShare.FolderOf(_context.Options.Socket),
            LeaseBootMs = leaseMs,
            NetworkRange = spec.PrivateNetwork ? range.ToString() : "",
            Addresses = { await _templates.FindAddressesAsync(spec, isFirst: true, cancellationToken) },
        };
        await using var call = await _launcher.OpenAsync(new Request { Start = start }, cancellationToken);
        var reply = await ArtifactSender.AnswerAsync(call, paths, cancellationToken);
        if (!reply.HasUser)
            return (reply.Revision, null);
        var reserved = Starting is null ? null : await Starting(spec, reply.User, cancellationToken);
        try
        {
            Grant(reply.User, spec);
            await call.TrySendAsync(new Request { Proceed = true }, cancellationToken);
            return ((await call.ReceiveAsync(cancellationToken)).Revision, reserved);
        }
        catch (Exception problem)
        {
            reserved?.Dispose();
            if (problem is InstanceRefusedException { InnerException: null })
                _context.InstanceUsers.Revoke(reply.User);
            throw;
        }
    }

    private Task<Reply> SendLeaseAsync(string id, long untilMs, CancellationToken cancellationToken) =>
        _launcher.AskAsync(
            new Request
            {
                Lease = new LeaseCall { Id = id, UntilBootMs = untilMs },
            },
            cancellationToken
        );

    private void Grant(uint user, InstanceSpec spec) =>
        _context.InstanceUsers.Grant(user, InstanceName.Parse(spec.Instance).ToString(), spec.Confined, spec.OneOff);

    private void Apply(Snapshot snapshot)
    {
        // A stopped instance keeps its name while it is remembered: it may be starting again.
        var users = snapshot.Instances.Select(view => view.State.User).ToHashSet();
        foreach (
            var view in snapshot
                .Instances.Where(view => !_users.Contains(view.State.User))
                .OrderBy(view => view.State.Phase != InstancePhase.Stopped)
        )
            Grant(view.State.User, view.Spec);
        foreach (var user in _users.Except(users))
            _context.InstanceUsers.Revoke(user);
        (_users, Volumes, Last) = (users, snapshot.Volumes, snapshot);
        _warnings =
        [
            .. snapshot.Instances.Any(view => view.State.Phase != InstancePhase.Stopped) ? snapshot.Warnings : [],
            .. ShareSocket(snapshot.Group),
        ];
        _stages.Apply(snapshot);
        _board.Apply(snapshot);
        if (users.Count > 0)
            _hasInstances.TrySetResult();
    }

    // After the grants, so that an adopted instance is never refused its name. Returns warnings.
    private string[] ShareSocket(uint group)
    {
        try
        {
            if (group != 0 && group != _sharedWith)
                SocketShare.Publish(_context.Options.Socket, group);
            _sharedWith = group;
            return [];
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return
            [
                $"Instances can't reach this node's socket: {problem.Message} Put it on a file system with ACLs, with 'fulcrum run --socket'.",
            ];
        }
    }

    private async Task RegisterAsync(CancellationToken stopping)
    {
        await _hasInstances.Task.WaitAsync(stopping);
        await _registrar.RunAsync(_board.WatchAsync(stopping), stopping);
    }

    private async Task FollowVerdictsAsync(CancellationToken stopping)
    {
        await _hasInstances.Task.WaitAsync(stopping);
        while (true)
        {
            var subscription = await _context.Heartbeater.SubscribeAsync(stopping);
            _board.Reset(subscription.Entries);
            try
            {
                await foreach (var verdict in subscription.Following.ReadAllAsync(stopping))
                    _board.Apply(verdict);
                await Task.Delay(Timeout.InfiniteTimeSpan, stopping);
            }
            catch (FellBehindException)
            {
                // The next subscription starts with all entries.
            }
        }
    }

    private static InstanceRange? RangeOf(Node.CruxNodeOptions options)
    {
        if (string.IsNullOrEmpty(options.InstanceNetwork))
            return null;
        return InstanceRange.TryParse(options.InstanceNetwork, out var range) is { } problem
            ? throw new Node.NodeStartException($"--instance-network: {problem}")
            : range;
    }
}
