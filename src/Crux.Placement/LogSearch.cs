using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;
using Crux.Picket;
using Grpc.Core;

namespace Crux.Placement;

/// <summary>Searches an instance's output on its own node, so that only the matching lines travel.</summary>
public static class LogSearch
{
    private const int MaxPatternLength = 512;

    /// <summary>A chunk ends with the line that passes this size. A line takes up to 1 MiB, so a message stays below gRPC's limit.</summary>
    private const int ChunkBytes = 64 << 10;

    /// <summary>Compiles a pattern whose matching takes linear time.</summary>
    /// <exception cref="RpcException">It is not valid; the message says why.</exception>
    public static Regex Compile(string pattern)
    {
        try
        {
            return pattern.Length <= MaxPatternLength
                ? new Regex(pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant)
                : throw Invalid($"A search pattern has at most {MaxPatternLength} characters.");
        }
        catch (ArgumentException problem)
        {
            throw Invalid($"{problem.Message} Put a backslash before a character that should match itself.");
        }
        catch (NotSupportedException)
        {
            throw Invalid("A search pattern can't have lookarounds, backreferences or very large repetitions.");
        }
    }

    /// <summary>The last <paramref name="tailLines"/> matches among the earlier lines, and then every new match.</summary>
    public static async IAsyncEnumerable<OutputChunk> FilterAsync(
        IAsyncEnumerable<OutputChunk> chunks,
        string pattern,
        int tailLines,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var (regex, found) = (Compile(pattern), new Queue<(byte[] Line, long UnixMs)>());
        await foreach (var chunk in chunks.WithCancellation(cancellationToken))
        {
            if (chunk.Warning.Length > 0)
                yield return chunk with
                {
                    Data = default,
                    LineUnixMs = [],
                    Next = null,
                };
            var rest = chunk.Data;
            for (var number = 0; !rest.IsEmpty; number++)
            {
                var line = rest.Span.IndexOf((byte)'\n') is >= 0 and var end ? rest[..end] : rest;
                rest = rest[Math.Min(rest.Length, line.Length + 1)..];
                if (regex.IsMatch(Encoding.UTF8.GetString(line.Span).TrimEnd('\r')))
                    found.Enqueue(([.. line.Span, (byte)'\n'], chunk.LineUnixMs.ElementAtOrDefault(number)));
                if (found.Count > tailLines)
                    found.TryDequeue(out _);
            }
            if (!chunk.IsCaughtUp)
                continue;
            while (found.Count > 0)
                yield return TakeChunk(found);
            yield return new(default, [], IsCaughtUp: true) { Next = chunk.Next };
            tailLines = int.MaxValue;
        }
    }

    private static OutputChunk TakeChunk(Queue<(byte[] Line, long UnixMs)> found)
    {
        var data = new List<byte>();
        var times = new List<long>();
        while (data.Count < ChunkBytes && found.TryDequeue(out var next))
        {
            data.AddRange(next.Line);
            times.Add(next.UnixMs);
        }
        return new(data.ToArray(), times, IsCaughtUp: true);
    }

    private static RpcException Invalid(string message) => new(new Status(StatusCode.InvalidArgument, message));
}
