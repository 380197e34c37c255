using System.Net;
using Crux.Picket.Linux;
using Crux.Picket.Protocol;

namespace Crux.Picket.Checks;

/// <summary>Checks running processes, each at its own period.</summary>
internal sealed class Checker(LauncherLink launcher, IPAddress node, TimeProvider time)
{
    /// <summary>A process with no check counts as healthy once it has run this long.</summary>
    public static readonly TimeSpan MinUptime = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(50), LongestRetry = TimeSpan.FromSeconds(1);

    /// <summary>Checks one process until it is cancelled, and reports each change.</summary>
    public async Task RunAsync(InstanceView instance, Action<CheckResult> report, CancellationToken cancellationToken)
    {
        if (instance.Spec.Check is not { Kind: not CheckKind.None } check)
        {
            var left = MinUptime - TimeSpan.FromMilliseconds(Libc.BootMs - instance.State.StartedBootMs);
            if (left > TimeSpan.Zero && !instance.Spec.SelfRegistering)
                await Task.Delay(left, time, cancellationToken);
            report(new CheckResult(HasPassed: true));
            return;
        }
        var (result, retry, period) = (new CheckResult(), FirstRetry, CheckTimes.Period(check));
        while (true)
        {
            var next = await CheckAsync(instance, result, cancellationToken);
            if (next != result)
                report(result = next);
            // Look again soon while the process starts, and after a first failure.
            await Task.Delay((result.HasPassed && result.Failures != 1) || retry > period ? period : retry, time, cancellationToken);
            retry = result.HasPassed || retry * 1.3 > LongestRetry ? LongestRetry : retry * 1.3;
        }
    }

    private async Task<CheckResult> CheckAsync(InstanceView instance, CheckResult before, CancellationToken cancellationToken)
    {
        var check = instance.Spec.Check;
        if (check.Kind != CheckKind.Exec)
        {
            var port = instance.State.Ports[check.Port];
            var name = check.Kind switch { CheckKind.Http => $"http {check.Path}", CheckKind.Tcp => "tcp", _ => "grpc" };
            return before.After(await PortProbe.RunAsync(check, node, port, cancellationToken) is { } problem ? $"check {name} on port {port}: {problem}" : null);
        }
        try
        {
            await launcher.AskAsync(new Request { Check = instance.Spec.Id }, cancellationToken);
            return before.After(null);
        }
        catch (InstanceRefusedException problem)
        {
            // An unreachable launcher says nothing about the instance.
            return problem.InnerException is null ? before.After($"check exec: {problem.Message}") : before;
        }
    }
}
