using System.Buffers;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Crux.Ingress.Forwarding;

/// <summary>Writes the head of a request for an instance, in HTTP/1.1. It does no IO.</summary>
/// <remarks>Kestrel has refused any line break in what it is given.</remarks>
internal static class RequestHead
{
    /// <param name="target">Empty for <c>OPTIONS *</c>.</param>
    /// <param name="upgrade">The protocol to ask for; null for none.</param>
    public static void Write(
        IBufferWriter<byte> to,
        HttpRequest request,
        string target,
        bool isChunked,
        string? upgrade
    )
    {
        WriteText(to, request.Method);
        to.Write(" "u8);
        WriteText(to, target.Length > 0 ? target : "*");
        to.Write(" HTTP/1.1\r\n"u8);
        WriteField(to, HeaderNames.Host, request.Headers.Host);
        foreach (var (name, values) in request.Headers)
        {
            if (HopHeaders.Contains(name) || IsWrittenApart(name))
                continue;
            foreach (var value in values)
                WriteField(to, name, value);
        }
        // Only this decides where the body ends, so that the instance can't read it otherwise than Kestrel has.
        if (isChunked)
            WriteField(to, HeaderNames.TransferEncoding, "chunked");
        else if (request.ContentLength is { } length)
            WriteField(to, HeaderNames.ContentLength, HeaderUtilities.FormatNonNegativeInt64(length));
        if (upgrade is not null)
        {
            WriteField(to, HeaderNames.Connection, "Upgrade");
            WriteField(to, HeaderNames.Upgrade, upgrade);
        }
        to.Write("\r\n"u8);
    }

    public static void WriteField(IBufferWriter<byte> to, string name, string? value)
    {
        WriteText(to, name);
        to.Write(": "u8);
        WriteText(to, value ?? "");
        to.Write("\r\n"u8);
    }

    private static bool IsWrittenApart(string name) =>
        name.Equals(HeaderNames.Host, StringComparison.OrdinalIgnoreCase)
        || name.Equals(HeaderNames.ContentLength, StringComparison.OrdinalIgnoreCase);

    private static void WriteText(IBufferWriter<byte> to, string text) =>
        to.Advance(Encoding.Latin1.GetBytes(text, to.GetSpan(text.Length)));
}
