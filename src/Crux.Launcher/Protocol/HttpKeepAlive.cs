using System.Text;

namespace Crux.Launcher.Protocol;

/// <summary>Asks an HTTP/1 client to close a pooled connection after a response. It does no IO.</summary>
/// <remarks>
/// A busy pool would outlast any drain, and lose its open requests at the stop signal. Closing the connection between two requests
/// would race with the next one, so only the client can do it safely.
/// </remarks>
public static class HttpKeepAlive
{
    /// <summary>The first four bytes of the requests that are recognized.</summary>
    public static IReadOnlyList<string> RequestStarts { get; } =
    ["GET ", "HEAD", "POST", "PUT ", "PATC", "DELE", "OPTI"];

    public static ReadOnlySpan<byte> ResponseStart => "HTTP/1.1"u8;

    private static ReadOnlySpan<byte> LineEnd => "\r\n"u8;

    private static ReadOnlySpan<byte> Name => "Connection:"u8;

    private static ReadOnlySpan<byte> Close => "close"u8;

    /// <summary>Whether the data begins with a whole request line of HTTP/1.1. Other protocols have a <c>GET</c> too.</summary>
    public static bool IsRequest(ReadOnlySpan<byte> data)
    {
        var line = data[..Math.Max(0, data.IndexOf((byte)'\n'))];
        if (!line.EndsWith(" HTTP/1.1\r"u8) || line.Count((byte)' ') != 2)
            return false;
        return RequestStarts.Contains(Encoding.Latin1.GetString(line[..4]));
    }

    /// <summary>Writes <c>Connection: close</c> over <c>Connection: keep-alive</c>, or else over the date. Returns whether it has.</summary>
    /// <remarks>The length stays, so TCP's sequence numbers do.</remarks>
    /// <param name="response">The first bytes that a server has sent after a request. Any later ones may be a body.</param>
    public static bool TryEnd(Span<byte> response)
    {
        // A status of 1xx is not the last word, and 101 begins another protocol.
        if (!response.StartsWith(ResponseStart) || response[ResponseStart.Length..] is not [(byte)' ', > (byte)'1', ..])
            return false;
        var line = FindSpareLine(response);
        if (line.Length < Name.Length + Close.Length)
            return false;
        line.Fill((byte)' ');
        Name.CopyTo(line);
        Close.CopyTo(line[^Close.Length..]);
        return true;
    }

    private static Span<byte> FindSpareLine(Span<byte> rest)
    {
        Span<byte> date = [];
        // An empty line ends the header, and a line that is cut off is left alone.
        while (rest.IndexOf(LineEnd) is > 0 and var length)
        {
            var line = rest[..length];
            if (HasName(line, Name))
                return Ascii.EqualsIgnoreCase(line[Name.Length..].Trim((byte)' '), "keep-alive"u8) ? line : [];
            if (HasName(line, "Date:"u8))
                date = line;
            rest = rest[(length + LineEnd.Length)..];
        }
        return date;
    }

    private static bool HasName(ReadOnlySpan<byte> line, ReadOnlySpan<byte> name) =>
        line.Length >= name.Length && Ascii.EqualsIgnoreCase(line[..name.Length], name);
}
