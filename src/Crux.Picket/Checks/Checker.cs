using System.Net;
using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Picket.Checks;

/// <summary>Checks running processes, each at its own period.</summary>
internal sealed class Checker(LauncherLink launcher, IPAddress node, TimeProvider time)
{
    /// <summary>A process with no check counts as healthy once it has run this long, unless another program has one of its ports.</summary>
    public static readonly TimeSpan MinUptime = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(50),
        LongestRetry = TimeSpan.FromSeconds(1);

    /// <summary>A refused connection costs little, and a request may be waiting for this instance.</summary>
    private static readonly TimeSpan FirstTcpRetry = TimeSpan.FromMilliseconds(10);

    /// <summary>A check is late after this time, and after twice the time of the one before. So a slow check does not change every report.</summary>
    private static readonly TimeSpan LateAfter = TimeSpan.FromSeconds(1);

    private readonly OwnPorts _ports = new(node);

    /// <summary>Checks one process until it is cancelled, and reports each change.</summary>
    public async Task RunAsync(InstanceView instance, Action<CheckResult> report, CancellationToken cancellationToken)
    {
        var check = instance.Spec.Check ?? new();
        if (check.Kind == CheckKind.None)
        {
            var left = MinUptime - TimeSpan.FromMilliseconds(Libc.BootMs - instance.State.StartedBootMs);
            if (left > TimeSpan.Zero && !instance.Spec.SelfRegistering)
                await Task.Delay(left, time, cancellationToken);
            if (instance.State.Ports.Count == 0 || instance.Spec.PrivateNetwork)
            {
                report(new CheckResult(HasPassed: true));
                return;
            }
        }
        var (result, retry, period) = (
            new CheckResult(),
            check.Kind == CheckKind.Tcp ? FirstTcpRetry : FirstRetry,
            CheckTimes.Period(check)
        );
        if (check.MaxFailures > 0)
            result = result with { MaxFailures = check.MaxFailures };
        var hasPassedEarlier = instance.State.PassedRun > 0 && instance.State.PassedRun == instance.State.Runs;
        var firstPass = hasPassedEarlier ? null : FirstPass.Of(instance.Spec);
        var lastTook = TimeSpan.Zero;
        while (true)
        {
            var began = time.GetTimestamp();
            // Before the check, which may be answered by a temporary server that ends just then.
            var listens = firstPass is null || result.HasPassed || MayListen(instance.State.Pid);
            var checking = CheckAsync(instance, result, cancellationToken);
            if (result.IsHealthy && !await EndsInTimeAsync(checking, lastTook, cancellationToken))
                report(result = result with { IsLate = true });
            var next = await checking;
            lastTook = time.GetElapsedTime(began);
            if (firstPass is not null && !listens)
                next = firstPass.Weigh(next, Libc.BootMs);
            if (next.HasPassed && !result.HasPassed && !hasPassedEarlier && check.Kind != CheckKind.None)
                _ = RecordPassAsync(instance, cancellationToken);
            // It has served before this daemon started, so it is unhealthy and not slow to start.
            if (hasPassedEarlier && next.Failures >= next.MaxFailures)
                next = next with { HasPassed = true };
            if (next != result)
                report(result = next);
            // Look again soon while the process starts, and after a first failure, unless the image says how long it may fail.
            await Task.Delay(
                (result.HasPassed && (result.Failures != 1 || check.FromImage)) || retry > period ? period : retry,
                time,
                cancellationToken
            );
            retry = result.HasPassed || retry * 1.3 > LongestRetry ? LongestRetry : retry * 1.3;
        }
    }

    private static bool MayListen(int pid)
    {
        string[] tables = [$"/proc/{pid}/net/tcp", $"/proc/{pid}/net/tcp6"];
        try
        {
            // A kernel without IPv6 lacks the second table. With 'hidepid' both are missing, and the check must decide.
            return !File.Exists(tables[0])
                || tables.Where(File.Exists).SelectMany(File.ReadLines).Any(FirstPass.IsOpenListener);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }

    private async Task<bool> EndsInTimeAsync(Task checking, TimeSpan lastTook, CancellationToken cancellationToken)
    {
        var limit = 2 * lastTook > LateAfter ? 2 * lastTook : LateAfter;
        await checking.WaitAsync(limit, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return checking.IsCompleted || cancellationToken.IsCancellationRequested;
    }

    // The checks don't wait for it. If it fails, the next daemon takes the process for a new one.
    private async Task RecordPassAsync(InstanceView instance, CancellationToken cancellationToken)
    {
        Task asking = launcher.AskAsync(
            new Request
            {
                Passed = new() { Id = instance.Spec.Id, Run = instance.State.Runs },
            },
            cancellationToken
        );
        await asking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<CheckResult> CheckAsync(
        InstanceView instance,
        CheckResult before,
        CancellationToken cancellationToken
    )
    {
        CheckResult result;
        // A snapshot must not make an instance unhealthy, which could replace it or revert an update.
        do
        {
            await launcher.Frozen.WhenRunningAsync(instance.Spec, cancellationToken);
            result = await RunCheckAsync(instance, before, cancellationToken);
        } while (result.Failures > 0 && launcher.Frozen.Contains(instance.Spec));
        if (instance.Spec.PrivateNetwork)
            return result;
        // Last, because a command that has passed may have been answered by the other program.
        var taken = instance.State.Ports.Values.Order().FirstOrDefault(port => _ports.IsTaken(instance.State, port));
        return taken == 0 ? result : before.After($"port {taken}: {OwnPorts.Taken}");
    }

    private async Task<CheckResult> RunCheckAsync(
        InstanceView instance,
        CheckResult before,
        CancellationToken cancellationToken
    )
    {
        if (instance.Spec.Check is not { Kind: not CheckKind.None } check)
            return before.After(null);
        try
        {
            if (check.Kind != CheckKind.Exec)
                return before.After(await ProbeAsync(instance, check, cancellationToken));
            await launcher.AskAsync(new Request { Check = instance.Spec.Id }, cancellationToken);
            return before.After(null);
        }
        catch (InstanceRefusedException problem)
        {
            // An unreachable launcher says nothing about the instance.
            return problem.InnerException is null ? before.After($"check {KindOf(check)}: {problem.Message}") : before;
        }
    }

    private static string KindOf(CheckSpec check) =>
        check.FromImage
            ? "image (its HEALTHCHECK)"
            : check.Kind switch
            {
                CheckKind.Http => $"http {check.Path}",
                CheckKind.Tcp => "tcp",
                CheckKind.Grpc => "grpc",
                _ => "exec",
            };

    private async Task<string?> ProbeAsync(InstanceView instance, CheckSpec check, CancellationToken cancellationToken)
    {
        var (spec, state) = (instance.Spec, instance.State);
        var port = PortMap.Inside(spec, state.Ports)[check.Port];
        // Before the check's time begins to run.
        using var inside = state.Network is null
            ? null
            : (await InsideSockets.AskAsync(launcher.Folder, spec.Id, count: 1))[0];
        var failure = await PortProbe.RunAsync(
            check,
            token =>
                inside is null
                    ? _ports.ConnectAsync(state, port, token)
                    : InsideSockets.ConnectAsync(inside, state.Network!, port, token),
            cancellationToken
        );
        var advice =
            inside is not null && failure == PortProbe.Refused
                ? " (it must listen on all addresses, not only on 127.0.0.1)"
                : "";
        return failure is null ? null : $"check {KindOf(check)} on port {port}: {failure}{advice}";
    }
}
