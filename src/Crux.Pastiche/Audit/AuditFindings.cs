using Crux.Services.Operator;

namespace Crux.Pastiche.Audit;

/// <summary>What <c>crux status</c> and <c>crux doctor</c> say of the leader's audit.</summary>
internal static class AuditFindings
{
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
                $"No reachable node has the content of {Names(lost)}.",
                "Bring back a node that has it, put or publish it again, or delete what names it."
            );
        }
        if (audit.Scarce is { Count: > 0 } scarce)
        {
            yield return new(
                "file-few-copies",
                true,
                $"Nodes are missing, so there are too few copies of {Names(scarce)}.",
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

    private static string Names(AuditedFiles files) =>
        string.Join(", ", files.Owners)
        + (files.Count > files.Owners.Count ? $" and {files.Count - files.Owners.Count} more" : "");
}
