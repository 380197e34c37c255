using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;
using Crux.Placement;
using Crux.Placement.Logs;
using Grpc.Core;

namespace Crux.Operations.Services;

/// <summary>Reads the output of a service's instances, and orders the lines by time.</summary>
internal static class MergedLogs
{
    /// <summary>More lines, or more bytes of them, are ordered in several batches.</summary>
    private const int MaxLines = 1_000_000,
        MaxBytes = 128 << 20;

    /// <summary>How long a follower collects lines before it orders them. Nodes look for new output five times a second.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromMilliseconds(400);

    public static async IAsyncEnumerable<List<LogLine>> ReadAsync(
        Placements.PlacementsClient client,
        LogRequest request,
        Action<string> warn,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        // One error here, instead of a warning from each node.
        if (request.Grep.Length > 0)
            LogSearch.Compile(request.Grep);
        using var call = client.ReadLogs(request, cancellationToken: cancellationToken);
        var next = call.ResponseStream.MoveNext(cancellationToken);
        var newest = new Dictionary<string, long>();
        var hasWarned = false;
        while (await next)
        {
            var bytes = 0;
            var isFull = false;
            var lines = new List<(LogLine Line, long Order)>();
            var window = Task.Delay(request.Follow ? Window : Timeout.InfiniteTimeSpan, cancellationToken);
            while (!isFull && await Task.WhenAny(window, next) == next && next.IsCompletedSuccessfully && await next)
            {
                var part = call.ResponseStream.Current;
                if (part.Warning.Length > 0)
                    warn(part.Warning);
                // An instance's lines keep their order, also if its clock was set back.
                lines.AddRange(
                    Split(part)
                        .Select(line =>
                            (line, newest[line.Id] = Math.Max(line.UnixMs, newest.GetValueOrDefault(line.Id)))
                        )
                );
                bytes += part.Output.Length;
                isFull = lines.Count >= MaxLines || bytes >= MaxBytes;
                next = call.ResponseStream.MoveNext();
            }
            cancellationToken.ThrowIfCancellationRequested();
            if (isFull && !hasWarned)
                warn(
                    "There are so many lines that they are ordered by time only in batches. Narrow them with --since or --grep."
                );
            hasWarned |= isFull;
            // Nodes are read at the same time, so the order of arrival must not decide between instances.
            yield return
            [
                .. lines
                    .OrderBy(it => it.Order)
                    .ThenBy(it => it.Line.Service, StringComparer.Ordinal)
                    .ThenBy(it => it.Line.Index)
                    .Select(it => it.Line),
            ];
        }
    }

    private static List<LogLine> Split(LogPart part)
    {
        var lines = new List<LogLine>();
        for (var rest = part.Output.Span; !rest.IsEmpty; )
        {
            var line = rest.IndexOf((byte)'\n') is >= 0 and var end ? rest[..end] : rest;
            rest = rest[Math.Min(rest.Length, line.Length + 1)..];
            lines.Add(
                new(
                    part.LineUnixMs.ElementAtOrDefault(lines.Count),
                    part.Id,
                    part.Index,
                    part.Node,
                    Encoding.UTF8.GetString(line)
                )
                {
                    Bytes = Utf8.IsValid(line) ? null : line.ToArray(),
                    Service = part.Service,
                }
            );
        }
        return lines;
    }
}
