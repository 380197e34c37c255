using System.Buffers;
using System.Globalization;
using System.Text;

namespace Crux.Ingress.Forwarding;

/// <summary>The head of an instance's answer in HTTP/1. It does no IO.</summary>
internal sealed class ResponseHead
{
    /// <summary>A larger head is answered with 502. The same holds for trailers.</summary>
    public const int MaxBytes = 64 << 10;

    private static readonly SearchValues<byte> TokenBytes = SearchValues.Create(
        "!#$%&'*+-.^_`|~0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"u8
    );

    // All but the tab. Kestrel sends no header that has one.
    private static readonly SearchValues<char> Controls = SearchValues.Create([
        .. Enumerable.Range(0, ' ').Where(code => code != '\t').Select(code => (char)code),
        '\x7f',
    ]);

    private int _bytes;
    private bool _isHttp10,
        _saysClose,
        _saysKeepAlive,
        _hasLengthToo;

    /// <summary>0 until the first line is read.</summary>
    public int Status { get; private set; }

    public string Reason { get; private set; } = "";

    /// <summary>Without <c>Content-Length</c>, and without those of the connection.</summary>
    public List<(string Name, string Value)> Headers { get; } = new(capacity: 8);

    public long? Length { get; private set; }

    public bool IsChunked { get; private set; }

    public string? Upgrade { get; private set; }

    public bool KeepsConnection => !_saysClose && !_hasLengthToo && (!_isHttp10 || _saysKeepAlive);

    /// <summary>Whether these first bytes of a server are a SETTINGS frame of HTTP/2.</summary>
    public static bool IsHttp2(ReadOnlySequence<byte> first) => first.FirstSpan is [0, _, _, 4, ..];

    /// <summary>Takes a whole line from the input, without its end.</summary>
    /// <exception cref="InvalidDataException">It is too long.</exception>
    public static bool TryReadLine(ref ReadOnlySequence<byte> input, out ReadOnlySpan<byte> line)
    {
        var reader = new SequenceReader<byte>(input);
        var isWhole = reader.TryReadTo(out line, (byte)'\n');
        if ((isWhole ? line.Length : input.Length) > MaxBytes)
            throw new InvalidDataException("A line of the answer is too long.");
        line = line is [.. var text, (byte)'\r'] ? text : line;
        input = reader.UnreadSequence;
        return isWhole;
    }

    /// <exception cref="InvalidDataException">The line is no header.</exception>
    public static (string Name, string Value) ReadField(ReadOnlySpan<byte> line)
    {
        var colon = line.IndexOfAnyExcept(TokenBytes);
        return colon > 0 && line[colon] == ':'
            ? (Encoding.Latin1.GetString(line[..colon]), ReadText(line[(colon + 1)..]))
            : throw new InvalidDataException("A header of the answer is malformed.");
    }

    /// <summary>Takes whole lines from the input. Returns whether the head has ended.</summary>
    /// <exception cref="InvalidDataException">It is malformed, or too large.</exception>
    public bool TryRead(ref ReadOnlySequence<byte> input)
    {
        while (TryReadLine(ref input, out var line))
        {
            _bytes += line.Length + 1;
            if (_bytes > MaxBytes)
                throw new InvalidDataException("The head of the answer is too large.");
            if (line.IsEmpty && Status != 0)
            {
                _hasLengthToo = IsChunked && Length is not null;
                Length = IsChunked ? null : Length;
                return true;
            }
            // Some servers send a line end too many after a body.
            if (line.IsEmpty)
                continue;
            if (Status == 0)
                ReadStatus(line);
            else
                Add(ReadField(line));
        }
        return false;
    }

    private static string ReadText(ReadOnlySpan<byte> bytes)
    {
        var text = Encoding.Latin1.GetString(bytes.Trim(" \t"u8));
        return text.AsSpan().ContainsAny(Controls)
            ? string.Create(text.Length, text, (clean, raw) => raw.AsSpan().ReplaceAny(clean, Controls, ' '))
            : text;
    }

    private static bool Is(string text, string word) => text.Equals(word, StringComparison.OrdinalIgnoreCase);

    private void ReadStatus(ReadOnlySpan<byte> line)
    {
        const int VersionEnd = 8,
            StatusEnd = 12;
        if (
            line.Length < StatusEnd
            || !line.StartsWith("HTTP/1."u8)
            || line[VersionEnd] != ' '
            || line[StatusEnd..] is not ([] or [(byte)' ', ..])
            || !int.TryParse(line[(VersionEnd + 1)..StatusEnd], NumberStyles.None, null, out var status)
            || status < 100
        )
            throw new InvalidDataException("The answer is not HTTP/1.");
        _isHttp10 = line[VersionEnd - 1] == '0';
        Status = status;
        Reason = ReadText(line[StatusEnd..]);
    }

    private void Add((string Name, string Value) field)
    {
        var (name, value) = field;
        if (Is(name, "Content-Length"))
        {
            if (!long.TryParse(value, NumberStyles.None, null, out var length) || (Length ?? length) != length)
                throw new InvalidDataException("The length of the answer is not clear.");
            Length = length;
        }
        else if (!HopHeaders.Contains(name))
        {
            Headers.Add(field);
        }
        else if (Is(name, "Transfer-Encoding"))
        {
            IsChunked = Is(value, "chunked")
                ? true
                : throw new InvalidDataException("The answer has an unknown coding.");
        }
        else if (Is(name, "Connection"))
        {
            _saysClose |= value.Contains("close", StringComparison.OrdinalIgnoreCase);
            _saysKeepAlive |= value.Contains("keep-alive", StringComparison.OrdinalIgnoreCase);
        }
        else if (Is(name, "Upgrade"))
        {
            Upgrade = value;
        }
    }
}
