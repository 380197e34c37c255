using Crux.Pastiche;
using Grpc.Core;

namespace Crux.Operations.Files;

/// <summary>Preloads, pins, unpins, verifies or removes a file on many nodes.</summary>
public static class FileChores
{
    private const int MaxNamedFailures = 5;

    public static async Task<Outcome<FileTaskJson>> RunAsync(
        Session session,
        FileChore chore,
        CancellationToken cancellationToken
    )
    {
        var nodes = chore.Nodes is { } set
            ? await NodeChoice.FindAsync(session, session.Node, set, cancellationToken)
            : [];
        var result = await RunOnAsync(session, chore.Action, chore.Sum.ToString(), nodes, cancellationToken);
        return Conclude(result, result.Nodes);
    }

    /// <param name="nodes">Empty for the file's holders.</param>
    public static Task<FileTaskJson> RunOnAsync(
        Session session,
        FileAction action,
        string checksum,
        IReadOnlyList<Holder> nodes,
        CancellationToken cancellationToken
    ) =>
        StallGuard.RunAsync(
            session,
            async (moved, token) =>
            {
                var task = new FileTask
                {
                    Checksum = checksum,
                    Action = action == FileAction.Remove && nodes.Count > 0 ? FileAction.Evict : action,
                    Nodes = { nodes },
                };
                using var progress = session.StartProgress();
                using var call = new FileDesk.FileDeskClient(session.Node.Invoker).Run(task, cancellationToken: token);
                var (latest, first) = (new Dictionary<string, NodeProgress>(), (TaskProgress?)null);
                await foreach (var message in call.ResponseStream.ReadAllAsync(token))
                {
                    moved();
                    first ??= message;
                    foreach (var changed in message.Nodes)
                    {
                        // A node that finishes at once or fails has not moved the whole file, and must not inflate the rate.
                        changed.DoneBytes = Math.Max(
                            changed.DoneBytes,
                            latest.GetValueOrDefault(changed.NodeId)?.DoneBytes ?? 0
                        );
                        latest[changed.NodeId] = changed;
                    }
                    var skippedBytes = latest
                        .Values.Where(it => it.Outcome.Length > 0)
                        .Sum(it => first.SizeBytes - it.DoneBytes);
                    progress.Show(
                        VerbOf(action),
                        latest.Values.Sum(it => it.DoneBytes),
                        first.SizeBytes == 0 ? 0 : (first.SizeBytes * first.NodeCount) - skippedBytes,
                        $", {latest.Values.Count(it => it.Outcome.Length > 0)}/{first.NodeCount} nodes"
                    );
                }
                return new FileTaskJson(
                    checksum,
                    [
                        .. latest
                            .Values.OrderBy(it => it.Name, NaturalOrder.Instance)
                            .Select(it => new FileTaskJson.NodeOutcome(it.Name, it.Outcome, it.Problem)),
                    ]
                );
            },
            cancellationToken
        );

    /// <summary>The result, with a problem if any node failed.</summary>
    public static Outcome<T> Conclude<T>(T result, IReadOnlyList<FileTaskJson.NodeOutcome> nodes) =>
        nodes.Where(it => it.Problem.Length > 0).ToList() is { Count: > 0 } failed
            ? new(
                result,
                ExitCode.Refused,
                $"It failed on {failed.Count} of {nodes.Count} nodes. "
                    + string.Join(
                        ' ',
                        failed
                            .GroupBy(it => it.Problem, it => it.Node)
                            .Take(MaxNamedFailures)
                            .Select(alike => $"{NameList.Brief([.. alike])}: {alike.Key}")
                    )
            )
            : new(result);

    private static string VerbOf(FileAction action) =>
        action switch
        {
            FileAction.Preload => "Copying",
            FileAction.Pin => "Pinning",
            FileAction.Unpin => "Unpinning",
            FileAction.Verify => "Verifying",
            _ => "Removing",
        };
}
