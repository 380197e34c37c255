using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Crux.Compose.Tests;

/// <summary>Answers each HTTP request on a free port of loopback with one text.</summary>
internal sealed class LoopbackServer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _end = new();

    /// <param name="answer">The body for a path; null keeps the connection open without one.</param>
    public LoopbackServer(Func<string, string?> answer)
    {
        _listener.Start();
        _ = AcceptAsync(answer, _end.Token);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public void Dispose()
    {
        _end.Cancel();
        _listener.Dispose();
        _end.Dispose();
    }

    private static async Task ServeAsync(TcpClient client, Func<string, string?> answer, CancellationToken end)
    {
        using var reader = new StreamReader(client.GetStream());
        var path = (await reader.ReadLineAsync(end))?.Split(' ')[1].Split('?')[0] ?? "";
        while (!string.IsNullOrEmpty(await reader.ReadLineAsync(end)))
            continue;
        var body = answer(path);
        var length = body is null ? "" : $"Content-Length: {Encoding.UTF8.GetByteCount(body)}\r\n";
        var head =
            $"HTTP/1.1 200 OK\r\nApi-Version: 1.44\r\nContent-Type: application/json\r\nConnection: close\r\n{length}\r\n";
        await reader.BaseStream.WriteAsync(Encoding.UTF8.GetBytes(head + body), end);
        if (body is null)
            await Task.Delay(Timeout.Infinite, end);
    }

    private async Task AcceptAsync(Func<string, string?> answer, CancellationToken end)
    {
        while (true)
            _ = ServeAsync(await _listener.AcceptTcpClientAsync(end), answer, end);
    }
}
