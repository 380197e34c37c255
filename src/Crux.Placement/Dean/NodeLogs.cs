using System.Runtime.CompilerServices;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Node.Systems;
using Crux.Picket;
using Crux.Placement.Logs;
using Google.Protobuf;

namespace Crux.Placement.Dean;

/// <summary>The logs of the instances of one service or list on this node, as one stream.</summary>
internal sealed class NodeLogs(NodeContext node, IPicket picket, LogArchive archive)
{
    /// <summary>When it follows, it also takes in the instances that start later, from their first line.</summary>
    public IAsyncEnumerable<LogPart> ReadAsync(LogRequest request, CancellationToken cancellationToken) =>
        LogMerge.ReadAsync(
            SourcesAsync(request, cancellationToken),
            atOnce: request.Follow ? LogMerge.All : 1,
            cancellationToken
        );

    private async IAsyncEnumerable<IAsyncEnumerable<LogPart>> SourcesAsync(
        LogRequest request,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        HashSet<string>? seen = null;
        await foreach (var statuses in picket.WatchAsync(cancellationToken))
        {
            if (seen is null && request.IncludeForgotten)
            {
                var known = statuses.Select(status => status.Id).ToHashSet();
                var query = QueryOf(request, request.TailLines);
                foreach (var owner in await archive.ListAsync(query, cancellationToken))
                {
                    if (!known.Contains(owner.Id) && IsAskedFor(request, owner))
                        yield return ReadAsync(owner, isKnown: false, query, request, CancellationToken.None);
                }
            }
            var matching = statuses
                .Where(status => !request.OnlyForgotten && IsAskedFor(request, OwnerOf(status)))
                .ToList();
            foreach (var status in matching.OrderBy(status => status.Index).ThenBy(status => status.StartedUnixMs))
            {
                var isWanted =
                    request.IncludeStopped
                    || request.Services.GetValueOrDefault(ServiceNames.ApiOf(status.Instance))
                    || status.Phase != InstancePhase.Stopped
                    || request.Resume.ContainsKey(status.Id);
                var tailLines = seen is null && request.Resume.Count == 0 ? request.TailLines : int.MaxValue;
                if (seen is null ? isWanted : !seen.Contains(status.Id))
                    yield return ReadAsync(
                        OwnerOf(status),
                        isKnown: true,
                        QueryOf(request, tailLines),
                        request,
                        CancellationToken.None
                    );
            }
            if (!request.Follow)
                yield break;
            seen = [.. matching.Select(status => status.Id)];
        }
    }

    private static LogOwner OwnerOf(InstanceStatus status) =>
        new()
        {
            Id = status.Id,
            Instance = status.Instance,
            Index = status.Index,
        };

    private static LogQuery QueryOf(LogRequest request, int tailLines) =>
        new(tailLines)
        {
            Pattern = request.Grep,
            SinceUnixMs = request.SinceUnixMs,
            UntilUnixMs = request.UntilUnixMs,
            Follows = request.Follow,
            ShowsSecrets = request.ShowsSecrets,
        };

    private static bool IsAskedFor(LogRequest request, LogOwner owner)
    {
        var service = ServiceNames.ApiOf(owner.Instance);
        // The archive also knows the services that a list no longer has.
        var isNamed = request.IsList
            ? request.Services.ContainsKey(service) || owner.List == request.Service
            : request.Service == owner.Instance || request.Service == service;
        return isNamed && (!request.HasIndex || owner.Index == request.Index);
    }

    private async IAsyncEnumerable<LogPart> ReadAsync(
        LogOwner owner,
        bool isKnown,
        LogQuery query,
        LogRequest request,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        long? position = request.Resume.TryGetValue(owner.Id, out var known) ? known : null;
        await foreach (
            var chunk in archive.ReadAsync(owner.Id, isKnown, query with { From = position }, cancellationToken)
        )
        {
            if (chunk.Warning.Length > 0)
                yield return new LogPart
                {
                    Warning =
                        $"{ServiceNames.ApiOf(owner.Instance)}.{owner.Index} on {node.Facts.Name}: {chunk.Warning}",
                };
            // A follower needs a position for every instance, also for one that has sent no line.
            if (chunk.Data.IsEmpty && !(request.Follow && chunk.Next is not null && chunk.Next != position))
                continue;
            var part = new LogPart
            {
                Id = owner.Id,
                Service = request.IsList ? ServiceNames.ApiOf(owner.Instance) : "",
                Index = owner.Index,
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
