using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Node;
using Crux.Services;

namespace Crux.Picket;

/// <summary>The node's connection to its launcher. It follows the launcher's snapshots, and starts a launcher if the node has no other.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class LauncherLink(CruxNodeOptions options, TimeProvider time, PicketReporter reporter)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20),
        LongestPause = TimeSpan.FromMilliseconds(500);

    // Between two starts of a launcher that exits before it answers.
    private static readonly TimeSpan StartPause = TimeSpan.FromSeconds(2);

    // A launcher that does not answer within this time is reported.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan ProbePeriod = TimeSpan.FromSeconds(3);

    private readonly bool _isOwn = string.IsNullOrEmpty(options.Launcher);
    private readonly TaskCompletionSource _needed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Latest<LinkState> _state = new(new LinkState(0, null));
    private readonly Latest<CancellationTokenSource> _hung = new(new CancellationTokenSource());
    private long _revision;

    public FrozenOwners Frozen { get; } = new();

    public string Folder { get; } =
        string.IsNullOrEmpty(options.Launcher)
            ? LauncherHost.FolderOf(options.StateDirectory)
            : Path.GetFullPath(options.Launcher);

    /// <summary>Why the launcher can't be reached; null if it can, or has been away only briefly.</summary>
    public string? Problem => _state.Current.Problem;

    /// <summary>Whether a launcher may know instances. If not, none is started until <see cref="Demand"/>.</summary>
    public bool IsNeeded =>
        _needed.Task.IsCompleted
        || !_isOwn
        || new[] { LauncherSite.InstancesIn(Folder), LauncherSite.VolumesIn(Folder) }.Any(parent =>
            Directory.Exists(parent) && Directory.EnumerateDirectories(parent).Any()
        );

    /// <summary>How often a launcher has gone away.</summary>
    public int Losses { get; private set; }

    public void Demand() => _needed.TrySetResult();

    /// <summary>Passes each snapshot to <paramref name="apply"/>, and connects again whenever the launcher goes away.</summary>
    public async Task RunAsync(Action<Snapshot> apply, CancellationToken stopping)
    {
        if (!IsNeeded)
        {
            apply(new Snapshot());
            await _needed.Task.WaitAsync(stopping);
        }
        Demand();
        var (pause, since, startedAt) = (FirstPause, time.GetTimestamp(), default(long?));
        while (true)
        {
            try
            {
                await using var call = await LauncherCall.OpenAsync(Folder, new Request { Watch = true }, stopping);
                while ((await call.ReceiveAsync(stopping)).Snapshot is { } snapshot)
                {
                    Frozen.Follow(snapshot.Replicas);
                    apply(snapshot);
                    Volatile.Write(ref _revision, snapshot.Revision);
                    _state.Publish(new(snapshot.Revision, null));
                    (pause, startedAt) = (FirstPause, null);
                }
            }
            catch (InstanceRefusedException problem)
            {
                if (Interlocked.Exchange(ref _revision, 0) > 0)
                {
                    reporter.LauncherLost();
                    Losses++;
                    _state.Publish(new(0, null));
                    since = time.GetTimestamp();
                }
                else if (time.GetElapsedTime(since) > Patience)
                {
                    Fail(
                        _isOwn && problem.InnerException is not null
                            ? $"The launcher does not start. Read {LauncherLog.PathIn(Folder)}."
                            : problem.Message
                    );
                }
                if (_isOwn && (startedAt is null || time.GetElapsedTime(startedAt.Value) > StartPause) && TryStart())
                    startedAt = time.GetTimestamp();
            }
            await Task.Delay(pause, time, stopping);
            pause = pause * 1.2 < LongestPause ? pause * 1.2 : LongestPause;
        }
    }

    /// <summary>Notices a launcher that is connected and hangs. Calls then fail instead of waiting.</summary>
    /// <param name="look">Called now and then, with whether the launcher is out of reach.</param>
    public async Task ProbeAsync(Action<bool> look, CancellationToken stopping)
    {
        await _needed.Task.WaitAsync(stopping);
        for (; ; await Task.Delay(ProbePeriod, time, stopping))
        {
            var probe = Volatile.Read(ref _revision) > 0 ? AskNothingAsync(stopping) : Task.CompletedTask;
            // In steps, so that a pause of this process does not count as the launcher's.
            for (
                var waited = TimeSpan.Zero;
                await Task.WhenAny(probe, Task.Delay(ProbePeriod, time, stopping)) != probe;

            )
            {
                stopping.ThrowIfCancellationRequested();
                if ((waited += ProbePeriod) >= Patience && !_hung.Current.IsCancellationRequested)
                {
                    Fail(
                        "The launcher hangs, so no instance is started, restarted or stopped here. Run 'systemctl restart fulcrum-launcher'."
                    );
                    await _hung.Current.CancelAsync();
                }
                look(Problem is not null);
            }
            if (_hung.Current.IsCancellationRequested)
            {
                _hung.Publish(new CancellationTokenSource());
                _state.Publish(new(Volatile.Read(ref _revision), null));
            }
            look(Problem is not null);
        }
    }

    /// <summary>Waits until the launcher is connected, and starts a call.</summary>
    /// <exception cref="InstanceRefusedException">The launcher can't be reached.</exception>
    public async Task<LauncherCall> OpenAsync(Request request, CancellationToken cancellationToken)
    {
        for (var since = time.GetTimestamp(); ; await Task.Delay(FirstPause, time, cancellationToken))
        {
            await WhenAsync(1, cancellationToken);
            try
            {
                return (await LauncherCall.OpenAsync(Folder, request, cancellationToken)).EndWith(_hung.Current.Token);
            }
            catch (InstanceRefusedException problem)
                when (IsNotListening(problem) && time.GetElapsedTime(since) < Patience)
            {
                // The launcher has exited, and the watch has yet to notice. Nothing was sent, so the call can be repeated.
            }
        }
    }

    /// <summary>A call with one reply.</summary>
    /// <exception cref="InstanceRefusedException">The launcher refuses, or can't be reached.</exception>
    public async Task<Reply> AskAsync(Request request, CancellationToken cancellationToken)
    {
        await using var call = await OpenAsync(request, cancellationToken);
        return await call.ReceiveAsync(cancellationToken);
    }

    /// <summary>Waits until a snapshot of at least this revision has been applied.</summary>
    /// <exception cref="InstanceRefusedException">The launcher can't be reached.</exception>
    public async Task WhenAsync(long revision, CancellationToken cancellationToken)
    {
        await foreach (var state in _state.WatchAsync(cancellationToken))
        {
            if (state.Problem is not null)
                throw new InstanceRefusedException(state.Problem, new IOException(state.Problem));
            if (state.Revision >= revision)
                return;
        }
    }

    /// <summary>Gives a value now, and after each snapshot has been applied.</summary>
    public IAsyncEnumerable<object> WatchAsync(CancellationToken cancellationToken) =>
        _state.WatchAsync(cancellationToken);

    /// <summary>Makes all calls fail, because the node has stopped.</summary>
    public void Close() => _state.Publish(new(0, "The node is stopping."));

    private static bool IsNotListening(InstanceRefusedException problem) =>
        problem.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused };

    // Every release answers for the log of an instance that does not exist.
    private async Task AskNothingAsync(CancellationToken cancellationToken)
    {
        try
        {
            await using var call = await LauncherCall.OpenAsync(Folder, new Request { Log = new() }, cancellationToken);
            await call.ReceiveAsync(cancellationToken);
        }
        catch (InstanceRefusedException)
        {
            // It has exited, which the watch notices.
        }
    }

    private void Fail(string problem)
    {
        if (problem == Problem)
            return;
        reporter.LauncherUnreachable(problem);
        _state.Publish(new(0, problem));
    }

    private bool TryStart()
    {
        try
        {
            if (LauncherLog.IsInUse(Folder) || LauncherHost.FindPid(Folder) is not null)
                return false;
            var runtime = DotnetRuntime.Find();
            if (!File.Exists(runtime.Fulcrum))
                throw new IOException($"{runtime.Fulcrum} is missing. Install fulcrum beside this program.");
            Directory.CreateDirectory(Folder).UnixFileMode = Modes.Searchable;
            using var log = LauncherLog.Create(Folder);
            string[] consent = string.IsNullOrEmpty(options.Consent)
                ? []
                : ["--consent", Path.GetFullPath(options.Consent)];
            // setsid forks and exits, so the launcher is no child of this process.
            var pid = Spawner.Start(
                [
                    Spawner.Tool("setsid"),
                    "--fork",
                    runtime.Fulcrum,
                    "launcher",
                    "--folder",
                    Folder,
                    "--transient",
                    .. consent,
                ],
                [
                    $"DOTNET_ROOT={runtime.Root}",
                    "DOTNET_EnableDiagnostics=0",
                    "DOTNET_gcConcurrent=0",
                    "DOTNET_GCgen0size=200000",
                    "MALLOC_ARENA_MAX=2",
                ],
                new(log)
            );
            Libc.WaitPid(pid, out _, 0);
            reporter.LauncherStarted(Folder);
            return true;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            Fail($"The launcher can't be started: {problem.Message}");
            return false;
        }
    }

    /// <param name="Revision">0 while the launcher is not connected.</param>
    private sealed record LinkState(long Revision, string? Problem);
}
