using System.Buffers;
using System.Globalization;

namespace Crux.Ingress.Forwarding;

/// <summary>Finds the data and the end of an answer's body in HTTP/1. It does no IO.</summary>
/// <param name="length">Null if the body is chunked, or ends with the connection.</param>
internal sealed class BodyReader(long? length, bool isChunked)
{
    private long _left = isChunked ? 0 : length ?? long.MaxValue;
    private Part _next =
        isChunked ? Part.Size
        : length == 0 ? Part.None
        : Part.Data;
    private int _trailerBytes;

    private enum Part
    {
        Size,
        Data,
        DataEnd,
        Trailer,
        None,
    }

    public bool HasEnded => _next == Part.None;

    public bool EndsWithConnection => !isChunked && length is null;

    /// <summary>Null if there are none.</summary>
    public List<(string Name, string Value)>? Trailers { get; private set; }

    /// <summary>Takes what it can from the input, and writes the data in it.</summary>
    /// <param name="output">Null drops the data.</param>
    /// <exception cref="InvalidDataException">The body is malformed.</exception>
    public void Read(ref ReadOnlySequence<byte> input, IBufferWriter<byte>? output)
    {
        while (!HasEnded && !input.IsEmpty)
        {
            if (_next == Part.Data)
                ReadData(ref input, output);
            else if (ResponseHead.TryReadLine(ref input, out var line))
                _next = ReadLine(line);
            else
                return;
        }
    }

    private void ReadData(ref ReadOnlySequence<byte> input, IBufferWriter<byte>? output)
    {
        var data = input.Slice(0, Math.Min(_left, input.Length));
        foreach (var segment in data)
            output?.Write(segment.Span);
        input = input.Slice(data.End);
        _left -= data.Length;
        if (_left == 0)
            _next = isChunked ? Part.DataEnd : Part.None;
    }

    private Part ReadLine(ReadOnlySpan<byte> line)
    {
        switch (_next)
        {
            case Part.Size:
                var size = line.IndexOfAny("; \t"u8) is >= 0 and var extensions ? line[..extensions] : line;
                if (!long.TryParse(size, NumberStyles.AllowHexSpecifier, null, out _left) || _left < 0)
                    throw new InvalidDataException("The size of a chunk is malformed.");
                return _left > 0 ? Part.Data : Part.Trailer;
            case Part.DataEnd:
                return line.IsEmpty ? Part.Size : throw new InvalidDataException("A chunk is longer than its size.");
            case Part.Trailer when !line.IsEmpty:
                _trailerBytes += line.Length;
                if (_trailerBytes > ResponseHead.MaxBytes)
                    throw new InvalidDataException("The trailers are too large.");
                (Trailers ??= []).Add(ResponseHead.ReadField(line));
                return Part.Trailer;
            default:
                return Part.None;
        }
    }
}
