using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Crux.Cli.Json;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Contracts.Instances;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace Crux.Cli.Api;

/// <summary>A command's terminal over a WebSocket. Binary messages are keys and output; text messages are a new size, and the end.</summary>
internal sealed class TerminalSocket : IRemoteTerminal
{
    /// <summary>A browser can't set a header, so it offers this subprotocol and a second one with its token.</summary>
    public const string Protocol = "crux.v1",
        TokenProtocol = "bearer.";

    private const int ReadBytes = 4096,
        DefaultRows = 24,
        MaxSide = 1_000;

    private static readonly TimeSpan CloseLimit = TimeSpan.FromSeconds(2);

    private readonly WebSocket _socket;
    private readonly TerminalSpec _start;
    private readonly CancellationTokenSource _end;
    private readonly byte[] _buffer = new byte[ReadBytes];

    private TerminalSocket(WebSocket socket, TerminalSpec start, CancellationTokenSource end)
    {
        _socket = socket;
        _start = start;
        _end = end;
    }

    public static async Task ServeAsync(
        HttpContext context,
        RequestValues values,
        ApiReply reply,
        Func<CancellationToken, Task<int>> run,
        CancellationToken cancellationToken
    )
    {
        if (!context.WebSockets.IsWebSocketRequest)
            throw ApiFault.BadRequest(
                "This route takes a WebSocket. For a command without a terminal, use POST /services/NAME/exec."
            );
        var start = SizeOf(
            long.TryParse(values.TextOf("rows"), out var rows) ? rows : DefaultRows,
            long.TryParse(values.TextOf("columns"), out var columns) ? columns : Terminal.DefaultWidth
        );
        using var socket = await context.WebSockets.AcceptWebSocketAsync(
            context.WebSockets.WebSocketRequestedProtocols.Contains(Protocol) ? Protocol : null
        );
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var own = new TerminalSocket(socket, start, end);
        reply.RemoteTerminal = own;
        var code = await run(end.Token);
        await own.CloseAsync(code, reply.Error?.Message);
    }

    public TerminalSpec Begin() => new(_start) { Type = "xterm-256color" };

    public async ValueTask<TerminalInput> ReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                // Cancelling a read would abort the socket before the exit code is sent.
                var read = await _socket.ReceiveAsync(_buffer.AsMemory(), CancellationToken.None);
                if (read.MessageType == WebSocketMessageType.Close)
                    return new();
                if (read is { MessageType: WebSocketMessageType.Binary, Count: > 0 })
                    return new() { Keys = ByteString.CopyFrom(_buffer, 0, read.Count) };
                if (
                    read.MessageType == WebSocketMessageType.Text
                    && ReadSize(_buffer.AsMemory(0, read.Count)) is { } size
                )
                    return new() { Resize = size };
            }
        }
        catch (Exception gone)
            when (gone is WebSocketException or OperationCanceledException or ObjectDisposedException)
        {
            return new();
        }
    }

    private static TerminalSpec SizeOf(long rows, long columns) =>
        new() { Rows = (uint)Math.Clamp(rows, 1, MaxSide), Columns = (uint)Math.Clamp(columns, 1, MaxSide) };

    // Other text is ignored, so that a later version can send more.
    private static TerminalSpec? ReadSize(ReadOnlyMemory<byte> text)
    {
        try
        {
            using var size = JsonDocument.Parse(text);
            return SizeOf(
                size.RootElement.GetProperty("rows").GetInt64(),
                size.RootElement.GetProperty("columns").GetInt64()
            );
        }
        catch (Exception problem)
            when (problem is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }

    public void Show(ReadOnlyMemory<byte> output)
    {
        try
        {
            _socket
                .SendAsync(output, WebSocketMessageType.Binary, endOfMessage: true, _end.Token)
                .AsTask()
                .GetAwaiter()
                .GetResult();
        }
        catch (WebSocketException)
        {
            _end.Cancel();
        }
    }

    private async Task CloseAsync(int code, string? error)
    {
        var last = CruxJson.Text(new JsonObject { ["exitCode"] = code, ["error"] = error });
        using var limit = new CancellationTokenSource(CloseLimit);
        try
        {
            await _socket.SendAsync(
                Encoding.UTF8.GetBytes(last),
                WebSocketMessageType.Text,
                endOfMessage: true,
                limit.Token
            );
            await _socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, limit.Token);
        }
        catch (Exception gone) when (gone is WebSocketException or OperationCanceledException)
        {
            // Nobody is left to tell.
        }
    }
}
