using System.Text.Json;
using Crux.Gateway;
using Crux.Ingress.Serving;

namespace Crux.Ingress.Operations;

/// <summary>Reads the newest lines of this node's access log. A position is the time of a request, in Unix milliseconds.</summary>
internal static class AccessLogReader
{
    /// <summary>The most lines of one node in one answer.</summary>
    private const int MaxLines = 2_000;

    private const int BlockBytes = 256 << 10;

    /// <summary>A gateway has written a line by then, so a reader that follows the log misses none.</summary>
    private const int WriteMs = 250;

    public static AccessReply Read(GatewayFolder folder, string node, AccessRequest request, long nowUnixMs)
    {
        var follows = request.After.TryGetValue(node, out var after);
        var (first, last) = (Math.Max(request.SinceUnixMs, after + 1), nowUnixMs - WriteMs);
        var wanted = follows ? MaxLines : Math.Clamp(request.Tail, 0, MaxLines);
        var entries = AccessLog
            .FilesIn(folder)
            .SelectMany(ReadBackwards)
            .TakeWhile(entry => entry.UnixMs >= first - WriteMs)
            .Where(entry =>
                entry.UnixMs >= first
                && entry.UnixMs <= last
                && NodeOverview.Matches(entry.Service, request.Horde, request.Service)
            )
            .Take(wanted + 1)
            .ToList();
        var reply = new AccessReply
        {
            Entries = { entries.Take(wanted).Reverse() },
            Positions = { [node] = Math.Max(last, after) },
        };
        entries.ForEach(entry => entry.Node = node);
        if (entries.Count > MaxLines)
            reply.Warnings.Add(
                $"{node} has more than {MaxLines} lines, so the earlier ones are left out. They are in {AccessLog.FilesIn(folder)[0]}."
            );
        return reply;
    }

    private static IEnumerable<AccessEntry> ReadBackwards(string path)
    {
        using var file = TryOpen(path);
        var block = new byte[BlockBytes];
        for (var end = file is null ? 0 : RandomAccess.GetLength(file); end > 0; )
        {
            var start = Math.Max(0, end - BlockBytes);
            var text = block.AsMemory(0, RandomAccess.Read(file!, block.AsSpan(0, (int)(end - start)), start));
            for (
                int at;
                (at = text.Span.LastIndexOf((byte)'\n')) >= 0 || (start == 0 && !text.IsEmpty);
                text = text[..Math.Max(0, at)]
            )
            {
                if (Parse(text[(at + 1)..]) is { } entry)
                    yield return entry;
            }
            // The rest is the end of a line that begins in the block before.
            end = text.Length < end - start ? start + text.Length : start;
        }
    }

    private static Microsoft.Win32.SafeHandles.SafeFileHandle? TryOpen(string path)
    {
        try
        {
            return File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
        }
        catch (IOException)
        {
            return null;
        }
    }

    // Null for a line that a full disk has cut off.
    private static AccessEntry? Parse(ReadOnlyMemory<byte> line)
    {
        try
        {
            using var document = line.IsEmpty ? null : JsonDocument.Parse(line);
            return document?.RootElement is not { } json
                ? null
                : new AccessEntry
                {
                    UnixMs = json.GetProperty("unixMs").GetInt64(),
                    Client = json.GetProperty("client").GetString(),
                    Method = json.GetProperty("method").GetString(),
                    Host = json.GetProperty("host").GetString(),
                    Path = json.GetProperty("path").GetString(),
                    Status = json.GetProperty("status").GetInt32(),
                    Milliseconds = json.GetProperty("microseconds").GetInt64() / 1e3,
                    Service = json.GetProperty("service").GetString(),
                    Instance = json.GetProperty("instance").GetString(),
                };
        }
        catch (Exception problem) when (problem is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return null;
        }
    }
}
