using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;

namespace Crux.Ingress.Tests.Forwarding;

/// <summary>One end of a TCP connection that speaks HTTP/1 byte by byte, as a client or as a server. A char stands for a byte.</summary>
internal sealed class Peer(Socket socket, Stream stream) : IDisposable
{
    /// <summary>The headers that every proxy sets or removes.</summary>
    private static readonly string[] OfProxies =
    [
        "connection",
        "keep-alive",
        "transfer-encoding",
        "content-length",
        "date",
        "server",
        "expect",
        "x-real-ip",
        "x-forwarded-for",
        "x-forwarded-proto",
        "x-forwarded-host",
    ];

    private readonly StreamReader _reader = new(stream, Encoding.Latin1, false);

    public Peer(Socket socket)
        : this(socket, new NetworkStream(socket)) { }

    /// <summary>The ingress of a test makes its own authority.</summary>
    public static SslClientAuthenticationOptions AnyCertificate =>
        new()
        {
            TargetHost = "",
            RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
        };

    public Socket Socket => socket;

    public static async Task<Peer> ConnectAsync(IPEndPoint address, bool isTls = false)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(address);
        if (!isTls)
            return new(socket);
        var tls = new SslStream(new NetworkStream(socket));
        await tls.AuthenticateAsClientAsync(AnyCertificate);
        return new(socket, tls);
    }

    /// <summary>Headers in one spelling, and in one order unless they have the same name.</summary>
    public static string Describe(IEnumerable<(string Name, string Value)> headers) =>
        string.Concat(
            headers
                .Select(it => (Name: it.Name.ToLowerInvariant(), it.Value))
                .Where(it => !OfProxies.Contains(it.Name))
                .OrderBy(it => it.Name, StringComparer.Ordinal)
                .Select(it => $"{it.Name}: {it.Value}\n")
        );

    public async Task SendAsync(string text) => await stream.WriteAsync(Encoding.Latin1.GetBytes(text));

    public async Task<string> ReadLineAsync() => await _reader.ReadLineAsync() ?? throw new EndOfStreamException();

    public Task<string> ReadToEndAsync() => _reader.ReadToEndAsync();

    public async Task<Head> ReadHeadAsync() => new(await ReadLineAsync(), await ReadFieldsAsync());

    /// <summary>Empty at the end of the body.</summary>
    public async Task<string> ReadChunkAsync()
    {
        var size = int.Parse(
            (await ReadLineAsync()).Split(';')[0],
            NumberStyles.HexNumber,
            CultureInfo.InvariantCulture
        );
        return size == 0 ? "" : (await ReadAsync(size + 2))[..size];
    }

    /// <summary>With its trailers.</summary>
    public async Task<string> ReadBodyAsync(Head head)
    {
        if (head["transfer-encoding"] is null)
        {
            return head["content-length"] is { } length
                    ? await ReadAsync(int.Parse(length, CultureInfo.InvariantCulture))
                : head.IsAnswer ? await ReadToEndAsync()
                : "";
        }
        var body = new StringBuilder();
        while (await ReadChunkAsync() is { Length: > 0 } chunk)
            body.Append(chunk);
        return body + Describe(await ReadFieldsAsync());
    }

    /// <summary>The status, the headers and the body, after any interim answers.</summary>
    public async Task<string> ReadAnswerAsync(bool isHead = false)
    {
        var head = await ReadHeadAsync();
        var body = isHead || head.Status is < 200 or 204 or 304 ? "" : await ReadBodyAsync(head);
        return $"{head.Status}\n{Describe(head.Fields)}\n{body}{(head.Status < 200 ? await ReadAnswerAsync() : "")}";
    }

    public Task AnswerAsync(string body) =>
        SendAsync($"HTTP/1.1 200 OK\r\nContent-Length: {body.Length}\r\n\r\n{body}");

    public void Dispose()
    {
        _reader.Dispose();
        socket.Dispose();
    }

    private async Task<string> ReadAsync(int length)
    {
        var text = new char[length];
        return length == 0 || await _reader.ReadBlockAsync(text) == length
            ? new(text)
            : throw new EndOfStreamException();
    }

    private async Task<List<(string Name, string Value)>> ReadFieldsAsync()
    {
        List<(string, string)> fields = [];
        while ((await ReadLineAsync()).Split(':', 2) is [var name, var value])
            fields.Add((name, value.Trim(' ')));
        return fields;
    }

    internal sealed record Head(string Line, List<(string Name, string Value)> Fields)
    {
        public bool IsAnswer => Line.StartsWith("HTTP/", StringComparison.Ordinal);

        public int Status => int.Parse(Line.Split(' ')[1], CultureInfo.InvariantCulture);

        public string? this[string name] =>
            Fields.Find(it => it.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Value;
    }
}
