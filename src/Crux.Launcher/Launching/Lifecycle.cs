using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;

namespace Crux.Launcher.Launching;

/// <summary>Decides what follows an exit, and when a lease allows a process to run. It does no IO. Times are milliseconds of CLOCK_BOOTTIME.</summary>
internal static class Lifecycle
{
    public const int FirstBackoffMs = 250,
        MaxBackoffMs = 30_000;

    /// <summary>A run of this length resets the back-off.</summary>
    public const int StableMs = 10_000;

    /// <summary>An exclusive instance gets SIGTERM and SIGKILL this long before its lease ends.</summary>
    public const int LeaseTermMs = 1_000,
        LeaseKillMs = 250;

    /// <summary>From SIGTERM to SIGKILL if the spec does not say.</summary>
    public const int DefaultStopMs = 10_000;

    /// <summary>Whether the launcher has, or will have, a process for an instance in this phase without being asked again.</summary>
    public static bool IsActive(InstancePhase phase) =>
        phase is InstancePhase.Starting or InstancePhase.Backoff or InstancePhase.Stopping;

    /// <summary>Whether a job, or a container like Docker's, has its result. It must not run again, not even after a reboot.</summary>
    public static bool IsFinished(InstanceSpec spec, InstanceState state) =>
        spec is { Job: true } or { Container.LikeDocker: true }
        && state.Phase is InstancePhase.Exited or InstancePhase.Failed;

    /// <summary>Whether a container's files outlast its stop, until the node has them discarded.</summary>
    public static bool KeepsFiles(InstanceSpec spec) =>
        spec is { Container.LikeDocker: true, Job: false, OneOff: false };

    /// <summary>The state with which an instance begins.</summary>
    /// <param name="before">The last one of the same id; empty if there is none.</param>
    public static InstanceState First(InstanceState before, int runs, long leaseMs) =>
        new()
        {
            Phase = before.HasResult ? before.Result : InstancePhase.Starting,
            Runs = runs,
            LastExit = before.LastExit,
            LastOutput = before.LastOutput,
            LeaseBootMs = leaseMs,
            WasUp = before.Interrupted && before.WasUp,
        };

    /// <param name="isShutdown">Whether the node will start the same id again.</param>
    public static void BeginStop(InstanceSpec spec, InstanceState state, bool isShutdown, long leaseMs, long now)
    {
        if (isShutdown && IsFinished(spec, state))
            state.Result = state.Phase;
        state.Phase = InstancePhase.Stopping;
        state.Interrupted = isShutdown;
        state.DrainDueBootMs = now + DrainMsOf(spec, leaseMs, now);
    }

    public static int StopMsOf(InstanceSpec spec) => spec.StopWithinMs > 0 ? spec.StopWithinMs : DefaultStopMs;

    /// <summary>How long open connections may delay the stop signal.</summary>
    public static long DrainMsOf(InstanceSpec spec, long leaseMs, long now)
    {
        long wanted =
            spec is { Ports.Count: 0, AllPorts: false } ? 0
            : spec.HasDrainWithinMs ? spec.DrainWithinMs
            : StopMsOf(spec);
        // The program must have time to stop in good order before its lease ends.
        return spec.Exclusive ? Math.Clamp((leaseMs - LeaseTermMs - now) / 2, 0, wanted) : wanted;
    }

    /// <summary>Whether the stop signal may wait for sidecars. An exclusive program must have time to stop before its lease ends.</summary>
    public static bool MayDelayStop(InstanceSpec spec, long leaseMs, long now) =>
        MayRun(spec, leaseMs - (2 * LeaseTermMs), now);

    public static bool MayRun(InstanceSpec spec, long leaseMs, long now) =>
        !spec.Exclusive || now < leaseMs - LeaseTermMs;

    /// <summary>Moves <paramref name="state"/> to the phase that follows the exit of all its processes.</summary>
    /// <param name="leaseEnded">Whether the launcher ended the process because its lease ran out.</param>
    public static void Exited(InstanceSpec spec, InstanceState state, bool succeeded, bool leaseEnded, long now)
    {
        var hasLasted = state.Pid != 0 && (state.Interrupted || now - state.StartedBootMs >= StableMs);
        state.WasUp |= hasLasted || state.PassedRun > 0;
        (state.Pid, state.StartTicks) = (0, 0);
        state.Failures = now - state.StartedBootMs >= StableMs ? 0 : state.Failures;
        state.Phase = (state.Phase, spec.Restart, succeeded) switch
        {
            (InstancePhase.Stopping, _, _) => InstancePhase.Stopped,
            _ when leaseEnded => InstancePhase.NoLease,
            (_, _, true) when spec.Job => InstancePhase.Exited,
            _ when spec.Job => state.Restarts < spec.Retries ? InstancePhase.Backoff : InstancePhase.Failed,
            (_, RestartPolicy.Never or RestartPolicy.OnFailure, true) => InstancePhase.Exited,
            (_, RestartPolicy.Never, false) => InstancePhase.Failed,
            _ when !HasAttemptsLeft(spec, state) => InstancePhase.Failed,
            _ => InstancePhase.Backoff,
        };
        if (state.Phase == InstancePhase.Backoff)
            state.DueBootMs = now + Math.Min(MaxBackoffMs, FirstBackoffMs << Math.Min(state.Failures++, 16));
    }

    /// <summary>Stops an instance that an earlier boot of the machine has left.</summary>
    public static void Rebooted(InstanceState state, long nowUnixMs)
    {
        state.Interrupted |= state.Phase is not (InstancePhase.Stopped or InstancePhase.Stopping);
        // Nobody knows how long it had run.
        state.WasUp |= state.Phase is InstancePhase.Starting or InstancePhase.Stopping;
        if (state.Phase != InstancePhase.Stopped)
        {
            state.LastExit = "the machine restarted";
            state.StoppedUnixMs = nowUnixMs;
        }
        state.Phase = InstancePhase.Stopped;
        state.Pid = 0;
        state.LeaseBootMs = 0;
    }

    /// <summary>Describes a wait status for people.</summary>
    public static string Describe(int? waitStatus, bool outOfMemory) =>
        waitStatus switch
        {
            // SIGKILL, or the exit code that a shell and the container runtime make of it.
            null or 9 or (137 << 8) when outOfMemory => "killed: out of memory",
            not 0 when outOfMemory =>
                $"{Describe(waitStatus, outOfMemory: false)}, after one of its processes was killed: out of memory",
            null => "exited while the launcher was not its parent; exit code unknown",
            { } status when (status & 0x7F) == 0 => $"exit code {(status >> 8) & 0xFF}",
            { } status => (status & 0x7F) switch
            {
                6 => "killed by signal 6 (SIGABRT)",
                9 => "killed by signal 9 (SIGKILL)",
                11 => "killed by signal 11 (SIGSEGV)",
                15 => "killed by signal 15 (SIGTERM)",
                var signal => $"killed by signal {signal}",
            },
        };

    // What has been up is a server. It may fail at once only because something that it needs is still away, so it has no limit.
    private static bool HasAttemptsLeft(InstanceSpec spec, InstanceState state) =>
        spec.StartAttempts == 0
        || state.Restarts + 1 < spec.StartAttempts
        || (!spec.CountsAllAttempts && (spec.WasUp || state.WasUp));
}
