using Crux.Services.Operator;
using Crux.Store.Wire;

namespace Crux.Store;

/// <summary>What <c>crux doctor</c> says about group info.</summary>
internal static class InfoFindings
{
    /// <summary>The findings from the leader's answer and this node's own warnings.</summary>
    public static List<Finding> Of(StoreStatus status, IEnumerable<(string Code, string Text)> warnings)
    {
        List<Finding> findings = [.. warnings.Concat(InfoWarnings.OfSize(status.SizeBytes)).DistinctBy(it => it.Code).Select(it => Trouble(it.Code, it.Text))];
        if (findings.Count > 0)
            return findings;
        // Without a warning it has not lasted: an election, or the store's creation.
        if (status.Problem.Length > 0)
            return [new("info-slow", false, "Group info did not answer within two seconds.", "See 'crux info status'.")];
        var voters = status.Keepers.Count(it => !it.Keeper.Learner);
        var where = status.Etcd.Length > 0 ? "etcd" : voters == 1 ? "1 keeper" : $"{voters} keepers";
        return [new("info", false, $"Group info answers from {where}, and is {100 * status.SizeBytes / InfoLimits.MaxStoreBytes} % full.", "")];
    }

    /// <summary>A finding from a warning, whose last sentence says what to do.</summary>
    public static Finding Trouble(string code, string warning) =>
        warning.LastIndexOf(". ", StringComparison.Ordinal) is > 0 and var end ? new(code, true, warning[..(end + 1)], warning[(end + 2)..]) : new(code, true, warning, "");
}
