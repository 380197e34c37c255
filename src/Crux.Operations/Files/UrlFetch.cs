using Crux.Pastiche;
using Grpc.Core;

namespace Crux.Operations.Files;

/// <summary>Has one node download a URL.</summary>
public static class UrlFetch
{
    public static async Task<Outcome<PutJson>> RunAsync(
        Session session,
        UrlImport import,
        CancellationToken cancellationToken
    )
    {
        var request = await import.Source.ReadAsync(session.Caller, cancellationToken);
        var nodes = import.Nodes is { } set
            ? await NodeChoice.FindAsync(session, session.Node, set, cancellationToken)
            : [];
        var (sizeBytes, holders) = await FetchAsync(session, request, cancellationToken);
        var outcomes =
            nodes.Count == 0
                ? []
                : (
                    await FileChores.RunOnAsync(session, FileAction.Preload, request.Checksum, nodes, cancellationToken)
                ).Nodes;
        var all = holders
            .Union(outcomes.Where(it => it.Problem.Length == 0).Select(it => it.Node))
            .Order(NaturalOrder.Instance);
        return FileChores.Conclude(new PutJson(request.Checksum, sizeBytes, [.. all]), outcomes);
    }

    public static Task<(long SizeBytes, IReadOnlyList<string> Holders)> FetchAsync(
        Session session,
        FetchRequest request,
        CancellationToken cancellationToken
    ) =>
        StallGuard.RunAsync(
            session,
            async (moved, token) =>
            {
                using var progress = session.StartProgress();
                using var call = new FileDesk.FileDeskClient(session.Node.Invoker).Fetch(
                    request,
                    cancellationToken: token
                );
                return await Upload.FollowAsync(session, call.ResponseStream.ReadAllAsync(token), progress, moved);
            },
            cancellationToken
        );
}
