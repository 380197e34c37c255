using System.Runtime.CompilerServices;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Node.Systems;
using Crux.Picket;
using Google.Protobuf;

namespace Crux.Placement.Dean;

/// <summary>The logs of the instances of one service or list on this node, as one stream.</summary>
internal static class NodeLogs
{
    /// <summary>When it follows, it also takes in the instances that start later, from their first line.</summary>
    public static IAsyncEnumerable<LogPart> ReadAsync(
        NodeContext node,
        IPicket picket,
        LogRequest request,
        CancellationToken cancellationToken
    ) =>
        LogMerge.ReadAsync(
            SourcesAsync(node, picket, request, cancellationToken),
            atOnce: request.Follow ? LogMerge.All : 1,
            cancellationToken
        );

    private static async IAsyncEnumerable<IAsyncEnumerable<LogPart>> SourcesAsync(
        NodeContext node,
        IPicket picket,
        LogRequest request,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        HashSet<string>? seen = null;
        await foreach (var statuses in picket.WatchAsync(cancellationToken))
        {
            var matching = statuses.Where(status => IsAskedFor(request, status)).ToList();
            matching.RemoveAll(status => request.HasIndex && status.Index != request.Index);
            foreach (var status in matching.OrderBy(status => status.Index).ThenBy(status => status.StartedUnixMs))
            {
                var isWanted =
                    request.IncludeStopped
                    || request.Services.GetValueOrDefault(ServiceNames.ApiOf(status.Instance))
                    || status.Phase != InstancePhase.Stopped
                    || request.Resume.ContainsKey(status.Id);
                var tailLines = seen is null && request.Resume.Count == 0 ? request.TailLines : int.MaxValue;
                if (seen is null ? isWanted : !seen.Contains(status.Id))
                    yield return ReadAsync(node, picket, status, tailLines, request, CancellationToken.None);
            }
            if (!request.Follow)
                yield break;
            seen = [.. matching.Select(status => status.Id)];
        }
    }

    private static bool IsAskedFor(LogRequest request, InstanceStatus status) =>
        request.IsList
            ? request.Services.ContainsKey(ServiceNames.ApiOf(status.Instance))
            : request.Service == status.Instance || request.Service == ServiceNames.ApiOf(status.Instance);

    private static async IAsyncEnumerable<LogPart> ReadAsync(
        NodeContext node,
        IPicket picket,
        InstanceStatus status,
        int tailLines,
        LogRequest request,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var isSearch = request.Grep.Length > 0;
        long? position = request.Resume.TryGetValue(status.Id, out var known) ? known : null;
        var chunks = picket.ReadLogAsync(
            status.Id,
            isSearch ? int.MaxValue : tailLines,
            request.Follow,
            cancellationToken,
            request.SinceUnixMs,
            position
        );
        await foreach (
            var chunk in isSearch ? LogSearch.FilterAsync(chunks, request.Grep, tailLines, cancellationToken) : chunks
        )
        {
            if (chunk.Warning.Length > 0)
                yield return new LogPart
                {
                    Warning =
                        $"{ServiceNames.ApiOf(status.Instance)}.{status.Index} on {node.Facts.Name}: {chunk.Warning}",
                };
            // A follower needs a position for every instance, also for one that has sent no line.
            if (chunk.Data.IsEmpty && !(request.Follow && chunk.Next is not null && chunk.Next != position))
                continue;
            var part = new LogPart
            {
                Id = status.Id,
                Service = request.IsList ? ServiceNames.ApiOf(status.Instance) : "",
                Index = status.Index,
                Node = node.Facts.Name,
                Output = ByteString.CopyFrom(chunk.Data.Span),
                LineUnixMs = { chunk.LineUnixMs },
            };
            if (request.Follow && chunk.Next is { } next)
                position = part.Next = next;
            yield return part;
        }
    }
}
