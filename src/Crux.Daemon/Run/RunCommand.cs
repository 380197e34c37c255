using System.CommandLine;
using Crux.Daemon.Logging;
using Crux.Daemon.Memory;
using Crux.Daemon.Overlay;
using Crux.Monitoring.Logging;
using Crux.Node;
using Crux.Node.Systems;
using Crux.Overlay;
using Crux.Placement.Dean;
using Crux.Services.Operator;
using Microsoft.Extensions.Hosting.Systemd;

namespace Crux.Daemon.Run;

/// <summary><c>fulcrum run</c>: one node until a signal comes.</summary>
internal static class RunCommand
{
    /// <summary>A build on trial is not healthy while the flock's loop is further behind than this.</summary>
    private static readonly TimeSpan LoopLagLimit = TimeSpan.FromSeconds(2);

    public static Command Create()
    {
        var flags = new NodeFlags();
        var command = new Command(
            "run",
            """
            Makes this machine a node, until SIGTERM, SIGHUP or Ctrl-C: then it drains, says goodbye and ends with 0.
            A second SIGTERM or Ctrl-C ends it at once. Under systemd it reports readiness and notifies the watchdog.
            After 'crux update fulcrum' it starts that build instead, and supervises it.
            """);
        flags.AddTo(command);
        command.SetAction((parsed, cancellation) => RunAsync(flags, parsed, cancellation));
        return command;
    }

    private static async Task<int> RunAsync(NodeFlags flags, ParseResult parsed, CancellationToken asked)
    {
        var link = SupervisorLink.Find();
        var code = await RunAsync(flags, parsed, link, asked);
        if (code != ExitCode.HandOver || link is not null)
            return code;
        if (asked.IsCancellationRequested)
            return ExitCode.Ok;
        // Starting anew frees the node's memory and wipes its keys. The new start finds the trial, and supervises it.
        await parsed.InvocationConfiguration.Error.WriteLineAsync(ProcessCalls.Reexecute(), CancellationToken.None);
        return ExitCode.Broken;
    }

    private static async Task<int> RunAsync(NodeFlags flags, ParseResult parsed, SupervisorLink? link, CancellationToken asked)
    {
        try
        {
            var configuration = NodeConfiguration.Read(flags, parsed);
            using var levels = new LogLevelOverrides(TimeProvider.System);
            using var loggers = ConsoleLogs.Create(configuration.Root, levels);
            var recent = new RecentLog();
            loggers.AddProvider(recent);
            var reporter = new RunReporter(loggers.CreateLogger("Crux.Daemon"), link ?? (ISystemdNotifier)new SystemdNotifier());
            if (link is null && Supervisor.FindOverlay(configuration.Options) is { } overlay
                && new Supervisor(overlay, reporter, new SupervisorReporter(loggers.CreateLogger("Crux.Overlay"))).Run(asked) is { } code)
                return code;
            reporter.UnknownKeys(configuration.UnknownKeys);
            // Before the node joins its flock, so that a mistake in the list does not make it come and go.
            LocalList.Read(configuration.Options.List);
            var handOver = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            CruxNode? node = null;
            var host = new OverlayHost(link?.Build ?? "", () => node!.Boot.IsBooted && node.IsAlive(LoopLagLimit), () => handOver.TrySetResult());
            SystemEntry[] systems = [.. BuiltInSystems.List.Where(entry => entry.Name != OverlaySystem.Name), BuiltInSystems.OverlayWith(host)];
            await using (node = new CruxNode(configuration.Options, [.. systems, BuiltInSystems.Monitor(levels, recent, Environment.GetEnvironmentVariable)], loggers, levels: levels))
                return await RunAsync(node, reporter, handOver.Task, link?.StopAsked, asked);
        }
        catch (NodeStartException refused)
        {
            await parsed.InvocationConfiguration.Error.WriteLineAsync(refused.Message, CancellationToken.None);
            return ExitCode.Refused;
        }
    }

    private static async Task<int> RunAsync(CruxNode node, RunReporter reporter, Task handOver, Task? stopAsked, CancellationToken asked)
    {
        try
        {
            await node.StartAsync(asked);
        }
        catch (OperationCanceledException) when (asked.IsCancellationRequested)
        {
            reporter.Stopped();
            return ExitCode.Ok;
        }
        reporter.Ready(node);
        using var trimming = new TrimDriver();
        var signalled = Task.Delay(Timeout.InfiniteTimeSpan, asked);
        await using (new Watchdog(node, reporter))
            await Task.WhenAny(node.Completion, handOver, signalled, stopAsked ?? signalled);
        // Before the stop, which may hang on what broke.
        if (node.Completion.Exception?.InnerException is { } cause)
            reporter.Failed(cause);
        // After STOPPING=1 systemd would wait for this process to exit.
        var handsOver = handOver.IsCompleted && !asked.IsCancellationRequested;
        if (handsOver)
            reporter.Alive();
        else
            reporter.Stopping();
        await node.StopAsync(CancellationToken.None);
        reporter.Stopped();
        // The node ended by itself only where an invariant broke or its address or socket was lost.
        return handsOver ? ExitCode.HandOver : node.Completion.IsFaulted ? ExitCode.Broken : ExitCode.Ok;
    }
}
