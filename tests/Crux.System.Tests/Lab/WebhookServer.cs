using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Crux.System.Tests.Lab;

/// <summary>A receiver of alerts on loopback, which keeps each request.</summary>
internal sealed class WebhookServer : IDisposable
{
    private readonly HttpListener _listener = new();

    public WebhookServer()
    {
        Url = $"http://127.0.0.1:{FreePort()}/";
        _listener.Prefixes.Add(Url);
        _listener.Start();
        _ = ServeAsync();
    }

    public string Url { get; }

    public ConcurrentQueue<(HttpListenerRequest Head, string Body)> Requests { get; } = [];

    public Action<HttpListenerResponse> Answer { get; set; } = _ => { };

    public static int FreePort()
    {
        using var probe = new TcpListener(IPAddress.Loopback, 0);
        probe.Start();
        return ((IPEndPoint)probe.LocalEndpoint).Port;
    }

    /// <summary>Waits for a request whose body has <paramref name="part"/>, and returns that body.</summary>
    public async Task<string> WhenAsync(string part, CancellationToken cancellationToken)
    {
        string? Find() =>
            Requests.Select(it => it.Body).FirstOrDefault(it => it.Contains(part, StringComparison.Ordinal));
        await Eventually.HoldsAsync(
            TimeSpan.FromMinutes(3),
            () => Find() is null ? $"no '{part}' in: {string.Join('\n', Requests.Select(it => it.Body))}" : null,
            cancellationToken
        );
        return Find()!;
    }

    public void Dispose() => _listener.Close();

    private async Task ServeAsync()
    {
        while (true)
        {
            var call = await _listener.GetContextAsync();
            using var body = new StreamReader(call.Request.InputStream);
            Requests.Enqueue((call.Request, await body.ReadToEndAsync()));
            Answer(call.Response);
            call.Response.Close();
        }
    }
}
