using Crux.Services.Operator;

namespace Crux.Pastiche.Audit;

/// <summary>What <c>crux status</c> and <c>crux doctor</c> say of the leader's audit.</summary>
internal static class AuditFindings
{
    /// <summary>One missing node of three concerns every file, and the remedy is the same for all.</summary>
    private const int MaxScarceNamed = 3;

    public static Finding NoAnswer { get; } =
        new(
            "files-unchecked",
            false,
            "The flock's files are not checked, because the leader or the store did not answer.",
            "Try again."
        );

    public static IEnumerable<Finding> Of(AuditReply audit)
    {
        if (audit.Lost is { Count: > 0 } lost)
        {
            yield return new(
                "file-lost",
                true,
                $"No reachable node has the content of {Names(lost, lost.Owners.Count)}.",
                "Bring back a node that has it, put or publish it again, or delete what names it."
            );
        }
        if (audit.Scarce is { Count: > 0 } scarce)
        {
            yield return new(
                "file-few-copies",
                true,
                $"Nodes are missing, so some stored images, programs or files have too few copies. They belong to {Names(scarce, MaxScarceNamed)}.",
                "Bring the nodes back, or add one. See 'crux files ls'."
            );
        }
        if (audit.RepairWarning.Length > 0)
            yield return new("file-few-copies", true, audit.RepairWarning, "The leader keeps trying.");
        if (audit.Unreported > 0)
            yield return new(
                "files-unchecked",
                false,
                "The flock's files are not checked yet: nodes are still reporting them to the leader.",
                "Try again in a minute."
            );
    }

    private static string Names(AuditedFiles files, int most)
    {
        var named = files.Owners.Take(most).ToList();
        return string.Join(", ", named) + (files.Count > named.Count ? $" and {files.Count - named.Count} more" : "");
    }
}
