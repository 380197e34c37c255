using Crux.Services.Operator;
using Crux.Store.Wire;

namespace Crux.Store;

/// <summary>What <c>crux doctor</c> says about group info.</summary>
internal static class InfoFindings
{
    /// <summary>Starts, elections and bursts of writes delay a keeper for a moment, so a shorter delay is no trouble.</summary>
    private const int LastingMs = 10_000;

    /// <summary>The findings from the leader's answer and this node's own warnings.</summary>
    public static List<Finding> Of(StoreStatus status, IEnumerable<(string Code, string Text)> warnings)
    {
        List<Finding> findings =
        [
            .. warnings
                .Concat(InfoWarnings.OfSize(status.SizeBytes))
                .DistinctBy(it => it.Code)
                .Select(it => Trouble(it.Code, it.Text)),
        ];
        var voters = status.Keepers.Where(it => !it.Keeper.Learner).ToList();
        var unhealthy = voters.FindAll(it => !KeeperHealth.IsHealthy(it));
        var namesMissing = findings.Exists(it => it.Code == "info-keeper-away");
        var troubled = unhealthy.FindAll(it => HasLasted(it) && !(namesMissing && IsMissing(it)));
        if (troubled.Count > 0)
            findings.Add(OfUnhealthy(troubled, voters.Count));
        if (findings.Count > 0)
            return findings;
        // Without a warning it has not lasted: an election, or the store's creation.
        if (status.Problem.Length > 0)
            return [new("info-slow", false, "The store did not answer within two seconds.", "See 'crux info status'.")];
        var count = unhealthy.Count > 0 ? $"{voters.Count - unhealthy.Count} of {voters.Count}" : $"{voters.Count}";
        var where =
            status.Etcd.Length > 0 ? "etcd"
            : voters.Count == 1 ? "1 store node"
            : $"{count} store nodes";
        var summary =
            $"The store answers from {where}, and is {100 * status.SizeBytes / InfoLimits.MaxStoreBytes} % full.";
        return [new("info", false, summary + Causes(unhealthy), "")];
    }

    /// <summary>A finding from a warning, whose last sentence says what to do.</summary>
    public static Finding Trouble(string code, string warning) =>
        warning.LastIndexOf(". ", StringComparison.Ordinal) is > 0 and var end
            ? new(code, true, warning[..(end + 1)], warning[(end + 2)..])
            : new(code, true, warning, "");

    private static bool IsMissing(KeeperStatus keeper) =>
        KeeperHealth.FaultOf(keeper) is KeeperFault.Lost or KeeperFault.Silent;

    private static bool HasLasted(KeeperStatus keeper) =>
        KeeperHealth.FaultOf(keeper) is KeeperFault.Lost or KeeperFault.Disk
        || keeper is { SilentMs: > LastingMs } or { StalledMs: > LastingMs } or { LaggingMs: > LastingMs };

    private static Finding OfUnhealthy(List<KeeperStatus> keepers, int voters) =>
        new(
            "info-keeper-unhealthy",
            true,
            $"The store can't rely on {(voters == 1 ? "its only store node" : $"{keepers.Count} of its {voters} store nodes")}.{Causes(keepers)}",
            "Run 'crux doctor' on each named node, or move its store node with 'crux info keepers'."
        );

    private static string Causes(List<KeeperStatus> keepers) =>
        string.Concat(keepers.Select(it => $" {it.Keeper.Name} {KeeperHealth.Describe(it)}."));
}
