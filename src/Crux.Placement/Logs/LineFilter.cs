using System.Text;
using System.Text.RegularExpressions;
using Crux.Picket;

namespace Crux.Placement.Logs;

/// <summary>Finds the lines of a chunk that a query wants. It does no IO.</summary>
/// <param name="regex">The query's pattern; null if it has none.</param>
internal sealed class LineFilter(LogQuery query, Regex? regex)
{
    private static readonly string[] Anchors = ["^", "$", @"\A", @"\z", @"\Z", @"\G"];

    // Without an anchor, what matches in one line also matches in the whole chunk, which is much faster to try.
    private readonly bool _triesWholeChunk = !Anchors.Any(it => query.Pattern.Contains(it, StringComparison.Ordinal));
    private char[] _text = [];

    /// <summary>Adds them to <paramref name="found"/>, of which only the last <paramref name="limit"/> stay.</summary>
    public void Collect(OutputChunk chunk, Queue<(byte[] Line, long UnixMs)> found, int limit)
    {
        var rest = chunk.Data.Span;
        var text = regex is null ? [] : Decode(rest);
        if (regex is not null && _triesWholeChunk && !regex.IsMatch(text))
            return;
        for (var number = 0; !rest.IsEmpty; number++)
        {
            // An invalid byte becomes a character of its own, so both have their line ends in the same order.
            var line = TakeLine(ref rest, (byte)'\n');
            var words = TakeLine(ref text, '\n');
            var unixMs = number < chunk.LineUnixMs.Count ? chunk.LineUnixMs[number] : 0;
            if (!query.Overlaps(unixMs, unixMs) || regex?.IsMatch(words.TrimEnd('\r')) == false)
                continue;
            found.Enqueue(([.. line, (byte)'\n'], unixMs));
            if (found.Count > limit)
                found.Dequeue();
        }
    }

    private static ReadOnlySpan<T> TakeLine<T>(scoped ref ReadOnlySpan<T> rest, T end)
        where T : IEquatable<T>
    {
        var line = rest.IndexOf(end) is >= 0 and var length ? rest[..length] : rest;
        rest = rest[Math.Min(rest.Length, line.Length + 1)..];
        return line;
    }

    private ReadOnlySpan<char> Decode(ReadOnlySpan<byte> bytes)
    {
        if (_text.Length < bytes.Length)
            _text = new char[bytes.Length + (bytes.Length / 4)];
        return _text.AsSpan(0, Encoding.UTF8.GetChars(bytes, _text));
    }
}
