using Crux.Node.Systems;
using Crux.Store;

namespace Crux.Pastiche.Transfers;

/// <summary>How many copies a file should have in this flock.</summary>
internal sealed class CopyPromise(NodeContext node, IGroupInfo? info)
{
    /// <summary>A put fails if a reachable node refuses its copy and fewer nodes than this have one.</summary>
    public const int MinCopies = 2;

    /// <summary>A dead node leaves the view, so the voters and keepers show better how large the flock is meant to be.</summary>
    public int Copies =>
        Math.Min(
            PasticheLimits.Copies,
            Math.Max(Math.Max(View.Size, View.Voters.Length), KeeperQuery.CountKnown(info))
        );

    private GroupSnapshot View => node.View.Current;

    /// <summary>The warning for a put that ends with so many copies; null if they are enough.</summary>
    public string? Judge(Replication replication)
    {
        var copies = replication.Holders.Count;
        var reason = replication.Failures is { Length: > 0 } failures
            ? $". {failures}"
            : ", because other nodes are down or unreachable.";
        return copies >= Copies
            ? null
            : $"The file has only {copies} of its {Copies} copies{reason} The flock makes the rest when it can. See 'crux status'.";
    }
}
