using Crux.Launcher.Protocol;

namespace Crux.Picket.Networks;

/// <summary>Decides which instances of a service get its new connections. It does no IO.</summary>
internal static class TargetChoice
{
    /// <summary>The sum of the weights while an instance is on trial.</summary>
    private const int Scale = 100_000;

    /// <summary>
    /// Best first: those that serve, then those that served when their node was last heard, then those that only run.
    /// A stopping one is left out.
    /// </summary>
    public static List<(Target Target, bool IsAway)> Order(IEnumerable<(Target Target, bool IsAway)> targets) =>
        [.. targets.Where(it => it.Target.Readiness < Readiness.Stopping).OrderBy(RankOf)];

    /// <summary>The best ones in equal parts, after the shares of those on trial.</summary>
    /// <param name="ordered">From <see cref="Order"/>.</param>
    public static List<Choice> Choose(List<(Target Target, bool IsAway)> ordered)
    {
        if (ordered is not [var first, ..])
            return [];
        var best = ordered.FindAll(it => RankOf(it) == RankOf(first));
        var trials = ordered.FindAll(it =>
            first.Target.Readiness == Readiness.Active
            && it.IsAway == first.IsAway
            && it.Target is { Readiness: Readiness.Trial, Share: > 0 and <= 1 }
        );
        var part = trials.Count == 0 ? 0 : (1 - trials.Sum(it => it.Target.Share)) / best.Count;
        return
        [
            .. best.Select(it => ChoiceOf(it.Target, part)),
            .. trials.Select(it => ChoiceOf(it.Target, it.Target.Share)),
        ];
    }

    private static (bool, bool, Readiness) RankOf((Target Target, bool IsAway) it) =>
        (it.Target.Readiness == Readiness.Running, it.IsAway, it.Target.Readiness);

    private static Choice ChoiceOf(Target target, double share) =>
        new()
        {
            Address = target.Address,
            Weight = (uint)Math.Max(1, share * Scale),
            Ports = target.Ports.Fallback > 0 ? target.Ports : null,
        };
}
