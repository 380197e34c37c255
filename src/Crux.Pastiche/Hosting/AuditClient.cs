using Crux.Node.Systems;
using Crux.Pastiche.Audit;
using Crux.Services.Operator;

namespace Crux.Pastiche.Hosting;

/// <summary>Asks the leader for its <see cref="FileAudit"/>.</summary>
internal static class AuditClient
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2.5);

    public static async Task<IReadOnlyList<Finding>> AskAsync(
        NodeContext node,
        PasticheParts parts,
        CancellationToken cancellationToken
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Limit);
        var view = node.View.Current;
        // Without a store nothing names a file. Without a leader, other warnings say why.
        var hasStore = parts.Info?.WhenCreatedAsync(limit.Token).IsCompletedSuccessfully == true;
        try
        {
            if (
                !hasStore
                || view is not { Grade: LeaderGrade.Fenced, Leader: { } id }
                || view.Find(id) is not { } leader
            )
                return [];
            var audit =
                id == view.Self
                    ? await parts.Audit.AnswerAsync(limit.Token)
                    : await parts
                        .Network.Connect(leader)
                        .AuditAsync(new AuditRequest(), cancellationToken: limit.Token);
            return [.. AuditFindings.Of(audit)];
        }
        catch (Exception problem) when (PasticheFault.IsCallFailure(problem))
        {
            return [AuditFindings.NoAnswer];
        }
        finally
        {
            await limit.CancelAsync();
        }
    }
}
