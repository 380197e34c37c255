using System.ComponentModel;
using Crux.Daemon.Run;
using Crux.Node;
using Crux.Node.Flock;
using Crux.Overlay;
using Microsoft.Extensions.Hosting.Systemd;

namespace Crux.Daemon.Overlay;

/// <summary>
/// The image's fulcrum on a node that has an overlay. It runs the chosen build as its child, and goes back to the one before if that crashes or hangs.
/// To systemd and to the shell it stays the daemon: same pid, notifications, signals and output.
/// </summary>
internal sealed class Supervisor(OverlayStore store, RunReporter systemd, SupervisorReporter reporter)
{
    /// <summary>A confirmed build is given up after this many failures, unless it ran for <see cref="StableAfter"/> in between.</summary>
    private const int MaxFailures = 3;

    /// <summary>A trial that was cut short this often, perhaps by taking its machine down, is not started again.</summary>
    private const int MaxTrialStarts = 2;

    private static readonly TimeSpan StableAfter = TimeSpan.FromMinutes(5),
        LookPeriod = TimeSpan.FromMilliseconds(500),
        DefaultWatchdog = TimeSpan.FromSeconds(15);

    private readonly TimeSpan _watchdog = Watchdog.Period() ?? DefaultWatchdog;

    /// <summary>The store of a node that should run an overlay; null if it should run this program.</summary>
    /// <exception cref="NodeStartException">Another user could have chosen the overlay.</exception>
    public static OverlayStore? FindOverlay(CruxNodeOptions options)
    {
        if (
            !NameRules.Holds(options.Bloc)
            || !NameRules.Holds(options.Flock)
            || string.IsNullOrEmpty(options.StateDirectory)
        )
            return null;
        var store = new OverlayStore(
            FlockStore.DirectoryOf(options.StateDirectory, new BlocId(options.Bloc), options.Flock)
        );
        if (!Directory.Exists(store.Folder) || store.Read(out _).Wanted() is null)
            return null;
        // Root must not run what user crux has put into its own state directory.
        var top = Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.StateDirectory)));
        for (var folder = store.Folder; folder is not null && folder != top; folder = Path.GetDirectoryName(folder))
        {
            if (!ProcessCalls.IsOursOrRoots(folder) || File.GetUnixFileMode(folder).HasFlag(UnixFileMode.OtherWrite))
                throw new NodeStartException(
                    $"Another user can change {folder}, so the fulcrum in it is not started. Run fulcrum as the folder's owner, and let nobody else write there."
                );
        }
        return store;
    }

    /// <summary>Blocks until the node has stopped, and returns its exit code; null if this process should run the node itself now.</summary>
    /// <exception cref="NodeStartException">Another supervisor uses the same state.</exception>
    public int? Run(CancellationToken asked)
    {
        using var held = File.OpenHandle(
            Path.Combine(store.Folder, "supervisor.lock"),
            FileMode.OpenOrCreate,
            FileAccess.ReadWrite
        );
        if (!ProcessCalls.TryLock(held))
            throw new NodeStartException(
                $"Another fulcrum runs with the state in {Path.GetDirectoryName(store.Folder)}: stop it, or give this one a directory of its own with --state."
            );
        using var pings = Watchdog.Period() is { } period
            ? new Timer(_ => systemd.Alive(), null, TimeSpan.Zero, period / 3)
            : null;
        using var stopping = asked.Register(() => systemd.Tell(ServiceState.Stopping));
        var (state, failures) = (store.Read(out _), 0);
        while (state.Wanted() is { } order)
        {
            if (state.TrialStarts >= MaxTrialStarts)
            {
                state = GoBack(state, "was interrupted twice before it was confirmed", "");
                continue;
            }
            if (state.Trial is not null)
                state = Store(new OverlayState(state) { TrialStarts = state.TrialStarts + 1 });
            var before = store.Read(out _);
            var end = RunOnce(order, onTrial: state.Trial is not null, asked);
            // systemd and terminals signal both processes, and the child may be quicker.
            if (asked.WaitHandle.WaitOne(end.Code == ExitCode.HandOver ? TimeSpan.Zero : LookPeriod))
                return end.Code == ExitCode.Broken ? ExitCode.Broken : ExitCode.Ok;
            // Unless the daemon wrote the file, it may lack what could not be stored here.
            if (store.Read(out _) is var after && !after.Equals(before))
                state = after;
            failures = end.Age > StableAfter ? 1 : failures + 1;
            if (state.Wanted() is null || OverlayRules.BuildOf(state.Wanted()) != OverlayRules.BuildOf(order))
                failures = 0;
            else if (state.Trial is null && end.Code is ExitCode.Ok or ExitCode.Refused)
                return end.Code;
            else if (state.Trial is not null || failures >= MaxFailures)
                (state, failures) = (GoBack(state, end.Why, end.LastOutput), 0);
            else
                reporter.Restarting(order.Instance, end.Why);
        }
        return null;
    }

    private OverlayState GoBack(OverlayState state, string why, string lastOutput)
    {
        var next = state.GoBack(why, lastOutput);
        reporter.GoingBack(OverlayRules.NameOf(state.Wanted()), why, OverlayRules.NameOf(next.Wanted()));
        return Store(next);
    }

    private OverlayState Store(OverlayState state)
    {
        try
        {
            store.Write(state);
        }
        catch (IOException refused)
        {
            reporter.NotStored(refused.Message);
        }
        return state;
    }

    private Ending RunOnce(OverlayOrder order, bool onTrial, CancellationToken asked)
    {
        var (name, program) = (
            OverlayRules.NameOf(order),
            order.Instance.Length == 0 ? ProcessCalls.Program : store.ProgramOf(order)
        );
        var confirmLimit = TimeSpan.FromMilliseconds(order.ConfirmLimitMs);
        // A build that has worked before gets longer, since a machine is slow while it boots.
        var startLimit = onTrial ? TimeSpan.FromMilliseconds(order.StartLimitMs) : confirmLimit;
        reporter.Starting(name, program);
        systemd.Tell(new ServiceState($"EXTEND_TIMEOUT_USEC={(long)(2 * confirmLimit).TotalMicroseconds}"));
        try
        {
            using var daemon = new SupervisedDaemon(program, order, _watchdog, line =>
                systemd.Tell(new ServiceState(line))
            );
            using var stop = asked.Register(daemon.AskToStop);
            var (age, silence, hang) = (TimeSpan.Zero, TimeSpan.Zero, default(string));
            // Time is counted in looks, so a pause of the whole machine is not taken for a hang.
            while (hang is null && !daemon.WaitForExit(LookPeriod))
            {
                (age, silence) = (age + LookPeriod, daemon.TakeNotifications() ? TimeSpan.Zero : silence + LookPeriod);
                onTrial = onTrial && order.Equals(store.Read(out _).Trial);
                hang =
                    !daemon.IsReady && (age >= startLimit || asked.IsCancellationRequested)
                        ? $"did not start within {startLimit.TotalSeconds} s"
                    : daemon.IsReady && silence > _watchdog ? $"hung for {_watchdog.TotalSeconds} s"
                    : onTrial && age >= confirmLimit
                        ? $"did not reach the flock, the store and the launcher within {confirmLimit.TotalSeconds} s"
                    : null;
            }
            var (code, output) = daemon.End();
            return new Ending(
                code,
                hang
                    ?? (
                        code > ExitCode.Signalled
                            ? $"was ended by signal {code - ExitCode.Signalled}"
                            : $"exited with code {code}"
                    ),
                output,
                age
            );
        }
        catch (Win32Exception refused)
        {
            return new Ending(ExitCode.Broken, "could not be started", refused.Message, TimeSpan.Zero);
        }
    }

    private sealed record Ending(int Code, string Why, string LastOutput, TimeSpan Age);
}
