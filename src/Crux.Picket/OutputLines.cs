using System.Buffers;
using System.Text;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;

namespace Crux.Picket;

/// <summary>Makes whole lines of the launcher's chunks, for one reader, and marks what is missing. It does no IO.</summary>
/// <param name="from">The offset that the reader asks for first; null if it asks for the last lines.</param>
internal sealed class OutputLines(long? from = null)
{
    /// <summary>The rest of a longer line is only counted.</summary>
    public const int MaxLineBytes = 1 << 20;

    private readonly ArrayBufferWriter<byte> _line = new();
    private string _prefix = "";
    private long _lineUnixMs;
    private long _cutBytes;
    private long? _next = from;
    private bool _hasBegun;
    private bool _isDropping;
    private bool _awaitsLineEnd;

    // The reader did not ask for the current line, or has it already.
    private bool _skipsLine;

    private bool HasLine => _line.WrittenCount > 0;

    /// <summary>The lines that <paramref name="chunk"/> finishes.</summary>
    /// <param name="isLast">Whether the reading ends here. An unfinished line is then returned as it is, without a line end.</param>
    public OutputChunk Take(LogChunk chunk, bool isLast, bool isCaughtUp)
    {
        var output = new Output();
        var warning = MarkGaps(chunk, output);
        var rest = chunk.Data.Span;
        for (var number = 0; !rest.IsEmpty; number++)
        {
            var end = rest.IndexOf((byte)'\n');
            if (!_skipsLine)
                Add(end < 0 ? rest : rest[..end], chunk.LineUnixMs.ElementAtOrDefault(number));
            if (end < 0)
                break;
            if (!_skipsLine)
                Finish(output, "\n"u8);
            _skipsLine = false;
            rest = rest[(end + 1)..];
        }
        if (HasLine && (isLast || (chunk.Idle && chunk.Next >= chunk.End)))
        {
            Finish(output, []);
            // The launcher ends the line before the next process starts, unless its disk is full. So only a bare line end is skipped.
            _awaitsLineEnd = true;
        }
        return new(output.Data.WrittenMemory, output.Times, isCaughtUp)
        {
            Warning = warning,
            Next = chunk.Next - _line.WrittenCount - _cutBytes,
        };
    }

    private string MarkGaps(LogChunk chunk, Output output)
    {
        var warning = "";
        var skipped = chunk.Next - chunk.Data.Length - _next;
        if (!_hasBegun)
        {
            _prefix = chunk.AfterRemoved && _next is null ? OutputMarks.Removed : "";
            (_skipsLine, _hasBegun) = (chunk.InsideLine, true);
        }
        if (skipped > 0)
        {
            // The start of one line must not be joined to the end of another.
            if (HasLine)
                Finish(output, "\n"u8);
            (_prefix, _skipsLine) = (OutputMarks.Skipped(skipped.Value), false);
            warning =
                $"{skipped} bytes of its output were removed before they were read, because it writes faster than this reads.";
        }
        else if (_awaitsLineEnd && chunk.Data.Span is [(byte)'\n', ..])
        {
            _skipsLine = true;
        }
        if (chunk.DroppedBytes > 0 && !_isDropping)
            warning =
                $"its newest output is dropped, because the disk refuses it ({chunk.DroppedBytes} bytes so far). See 'crux doctor'.";
        _isDropping = chunk.DroppedBytes > 0;
        _awaitsLineEnd &= chunk.Data.IsEmpty;
        _next = chunk.Next;
        return warning;
    }

    private void Add(ReadOnlySpan<byte> text, long unixMs)
    {
        if (!HasLine)
            _lineUnixMs = unixMs;
        var kept = Math.Min(text.Length, MaxLineBytes - _line.WrittenCount);
        _line.Write(text[..kept]);
        _cutBytes += text.Length - kept;
    }

    private void Finish(Output output, ReadOnlySpan<byte> end)
    {
        var line = _line.WrittenSpan;
        // A cut must not leave a part of a character.
        var broken =
            _cutBytes > 0 && Rune.DecodeLastFromUtf8(line, out _, out var length) == OperationStatus.NeedMoreData
                ? length
                : 0;
        Encoding.UTF8.GetBytes(_prefix, output.Data);
        output.Data.Write(line[..^broken]);
        if (_cutBytes > 0)
            Encoding.UTF8.GetBytes(OutputMarks.Cut(_cutBytes + broken), output.Data);
        output.Data.Write(end);
        output.Times.Add(_lineUnixMs);
        _line.ResetWrittenCount();
        (_prefix, _cutBytes) = ("", 0);
    }

    private sealed class Output
    {
        public ArrayBufferWriter<byte> Data { get; } = new();

        public List<long> Times { get; } = [];
    }
}
