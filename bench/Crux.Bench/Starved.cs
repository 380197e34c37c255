using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench;

/// <summary>A flock that gets hardly any processor time: does looking for the dead cost more than it has? ADR 0045.</summary>
internal static class Starved
{
    private const int LossPercent = 20;
    private const int LeastPriority = 19;

    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10), BeforeKill = TimeSpan.FromSeconds(15), Famine = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ViewLimit = TimeSpan.FromSeconds(60);

    public static Bench Bench { get; } = new(
        "starved",
        Invariant($"{NetLab.HostLimit} fulcrums in as many namespaces, with {LossPercent} % of arriving UDP dropped by nftables. Once each sees all, they get the least priority (nice {LeastPriority}), and for {Famine.TotalSeconds} s a busy loop runs on each core. After {BeforeKill.TotalSeconds} s of that one is killed with -9. They are watched by their logs."),
        RunAsync);

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        using var neighbours = new NeighbourLimits();
        return await Contest.WithAgentsAsync(AgentKinds.Fulcrum, NetLab.HostLimit, LossPercent, (agents, _) => MeasureAsync(agents, cancellationToken), cancellationToken);
    }

    private static async Task<IReadOnlyList<Row>> MeasureAsync(List<Agent> agents, CancellationToken cancellationToken)
    {
        if (await WhenWholeAsync(agents, cancellationToken) == TimeSpan.MaxValue)
            return [new("full view, before anybody was starved", "never", Invariant($"<= {ViewLimit.TotalSeconds} s"), false)];
        var victim = agents[agents.Count / 2];
        var survivors = agents.FindAll(agent => agent != victim);
        var known = TimeSpan.MaxValue;
        var before = await Contest.UseAsync(survivors, () => Contest.WaitAsync(agents, Settling, cancellationToken));
        var during = await Contest.UseAsync(survivors, async () => known = await StarveAsync(survivors, victim, cancellationToken));
        var whole = await WhenWholeAsync(survivors, cancellationToken);
        var lost = Contest.Lost(agents, [victim.Address]);
        return
        [
            new("running members ever lost", Invariant($"{lost:N0} (times that one said so of another)"), "0", lost == 0),
            new("each sees exactly the survivors, from the end of the busy loops", Say(whole), Invariant($"<= {ViewLimit.TotalSeconds} s"), whole <= ViewLimit),
            Row.OfCount("kill -9 known to all, while starved", Say(known)),
            Row.OfCount("packets out per node", Invariant($"{during.Packets / before.Packets:0.0}x: {during.Packets:0.0}/s starved, {before.Packets:0.0}/s before")),
            Row.OfCount("CPU of each", Invariant($"{during.Cpu:P1} of a core starved, {before.Cpu:P1} before")),
        ];
    }

    private static async Task<TimeSpan> StarveAsync(List<Agent> survivors, Agent victim, CancellationToken cancellationToken)
    {
        foreach (var agent in survivors.Append(victim))
            Priority.Set(agent.Process.Pid, LeastPriority);
        using var hogs = new Hogs();
        await Contest.WaitAsync(survivors, BeforeKill, cancellationToken);
        victim.Process.Signal(LabSignal.Kill);
        var left = Famine - BeforeKill;
        var known = await Contest.WhenAsync(survivors, left, () => survivors.TrueForAll(agent => !agent.View.Contains(victim.Address)), cancellationToken);
        if (known < left)
            await Contest.WaitAsync(survivors, left - known, cancellationToken);
        return known;
    }

    private static Task<TimeSpan> WhenWholeAsync(List<Agent> agents, CancellationToken cancellationToken)
    {
        var all = agents.Select(agent => agent.Address).ToHashSet();
        return Contest.WhenAsync(agents, ViewLimit, () => agents.TrueForAll(agent => agent.View.SetEquals(all)), cancellationToken);
    }

    private static string Say(TimeSpan time) => time == TimeSpan.MaxValue ? "not in time" : Invariant($"{time.TotalSeconds:0.0} s");
}
