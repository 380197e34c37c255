using Crux.Daemon;
using Crux.Hollow.Site;
using Crux.Linux;
using Crux.Monitoring.Logging;
using Crux.Node;
using Crux.Node.Bootstrap;
using Crux.Node.Confab;
using Crux.Node.Flock;
using Crux.Node.Systems;
using Crux.Placement.Proctor;
using Crux.Services.Operator;
using Microsoft.Extensions.Logging;

namespace Crux.Hollow.Real;

/// <summary>
/// A node with all of fulcrum's parts and systems. Its flock consists of the real nodes, and its view also has the hollow ones.
/// </summary>
internal static class RealNode
{
    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(250);

    /// <summary>Runs until the process is killed, or a part breaks.</summary>
    public static async Task RunAsync(CruxNodeOptions options, SiteFiles files, ILoggerFactory loggers)
    {
        options.Precedence = true;
        var clock = BootTime.Clock;
        var events = new OperatorEvents(clock.Time);
        using var levels = new LogLevelOverrides(clock.Time);
        var recent = new RecentLog();
        loggers.AddProvider(recent);
        SystemEntry[] systems = [.. BuiltInSystems.List, BuiltInSystems.Monitor(levels, recent, _ => null)];

        var core = await NodeCore.OpenAsync(options, KernelNetwork.Instance, events, clock, loggers);
        var view = new SiteView(core.Flock, new SiteKeys(files), files);
        NodeParts? parts = null;
        await using var boot = new BootSequence(
            [.. NodeSteps.List(() => parts!), .. RunningSystems.Steps(systems, () => parts!.Systems)],
            clock,
            new BootReporter(loggers.CreateLogger(BootReporter.Category), events)
        );
        core.Flock.Start();
        parts = new NodeParts(
            core with
            {
                Members = view,
            },
            options,
            systems,
            KernelNetwork.Instance,
            boot.Report,
            events,
            levels,
            clock,
            loggers
        );
        var following = view.RunAsync();
        await boot.StartAsync(CancellationToken.None);
        await await Task.WhenAny(
            parts.WatchOverAsync(),
            following,
            PublishAsync(core.Flock, parts.Systems.All.Get<ProctorSystem>(), files)
        );
    }

    private static async Task PublishAsync(FlockDriver flock, ProctorSystem proctor, SiteFiles files)
    {
        var published = default(GroupSnapshot);
        var plans = 0L;
        var longestPause = TimeSpan.Zero;
        using var timer = new PeriodicTimer(PollPeriod);
        while (await timer.WaitForNextTickAsync())
        {
            if (flock.Current is not { Grade: LeaderGrade.Fenced } view || view.Leader != view.Self)
                continue;
            if (
                !ReferenceEquals(view, published)
                && await flock.AskAsync((machine, _, _) => machine.Authority.Lineage) is var uuid
                && uuid != 0
            )
                files.Flock.Write(Describe(published = view, uuid));
            if (proctor.FindDriver()?.Plans is { } now && now != plans)
                files.Plans.Write([plans = now]);
            if (FindLastPause() is var pause && pause > longestPause)
                files.Pause.Write([(long)(longestPause = pause).TotalMilliseconds]);
        }
    }

    // This loop's timer is due during any long pause, so it looks before the next collection of that kind.
    private static TimeSpan FindLastPause() =>
        Enum.GetValues<GCKind>().SelectMany(kind => GC.GetGCMemoryInfo(kind).PauseDurations.ToArray()).Max();

    private static RealFlock Describe(GroupSnapshot view, Id128 uuid) =>
        new(
            uuid.ToString(),
            view.Self.ToString(),
            view.Token.Lineage,
            view.Token.Term,
            [.. view.Voters.Select(voter => voter.ToString())],
            [
                .. view.Members.Select(it => new RealFlock.Node(
                    it.Id.ToString(),
                    it.Name,
                    it.Address.ToString(),
                    it.Incarnation,
                    it.Rack
                )),
            ]
        );
}
