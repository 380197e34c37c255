using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Crux.Picket;
using Grpc.Core;

namespace Crux.Placement.Logs;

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

    /// <summary>The last lines that the query wants among the earlier ones, and then every new one that it wants.</summary>
    public static async IAsyncEnumerable<OutputChunk> FilterAsync(
        IAsyncEnumerable<OutputChunk> chunks,
        LogQuery query,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var filter = new LineFilter(query, query.Pattern.Length > 0 ? Compile(query.Pattern) : null);
        var (found, tailLines) = (new Queue<(byte[] Line, long UnixMs)>(), query.TailLines);
        await foreach (var chunk in chunks.WithCancellation(cancellationToken))
        {
            if (chunk.Warning.Length > 0)
                yield return chunk with
                {
                    Data = default,
                    LineUnixMs = [],
                    Next = null,
                };
            filter.Collect(chunk, found, tailLines);
            // Without a limit nothing is held back, so that a week of output needs no memory.
            if (!chunk.IsCaughtUp && tailLines < int.MaxValue)
                continue;
            while (found.Count > 0)
                yield return TakeChunk(found);
            yield return new(default, [], chunk.IsCaughtUp) { Next = chunk.Next };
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
