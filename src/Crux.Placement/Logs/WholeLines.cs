using Crux.Picket;

namespace Crux.Placement.Logs;

/// <summary>For a reader that goes on later, and so must not take a line that is still being written. It does no IO.</summary>
public static class WholeLines
{
    /// <summary>A line of this size has been cut, so the offset of its start is not known.</summary>
    private const int CutBytes = 1 << 20;

    /// <summary>A chunk with a line end and a time for each line.</summary>
    /// <param name="hasEnded">Whether nothing will finish its last line.</param>
    public static OutputChunk Of(OutputChunk chunk, bool hasEnded)
    {
        var open = chunk.Data.Length - chunk.Data.Span.LastIndexOf((byte)'\n') - 1;
        if (open > 0)
        {
            chunk =
                hasEnded || open >= CutBytes
                    ? chunk with
                    {
                        Data = (byte[])[.. chunk.Data.Span, (byte)'\n'],
                    }
                    : chunk with
                    {
                        Data = chunk.Data[..^open],
                        Next = chunk.Next - open,
                    };
        }
        var lines = chunk.Data.Span.Count((byte)'\n');
        return lines == chunk.LineUnixMs.Count
            ? chunk
            : chunk with
            {
                LineUnixMs = [.. chunk.LineUnixMs.Concat(Enumerable.Repeat(0L, lines)).Take(lines)],
            };
    }
}
