namespace Crux.Ingress.Forwarding;

/// <summary>Finds out whether an instance speaks HTTP/2, so that a request that only looks like gRPC can reach one that does not.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class Http2Probe(Func<CancellationToken, ValueTask<InstanceStream>> connect)
{
    /// <summary>So long a refusal counts. A program that was still starting may speak it later.</summary>
    private const int RefusalMs = 10_000;

    /// <summary>The preface of HTTP/2, and an empty SETTINGS frame.</summary>
    private static readonly byte[] Greeting = [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, 0, 0, 0, 4, 0, 0, 0, 0, 0];

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Task<bool>? _verdict;
    private long _askedMs;

    /// <exception cref="NotDeliveredException">The instance takes no connection.</exception>
    public Task<bool> AskAsync()
    {
        lock (_gate)
        {
            var isOld = Environment.TickCount64 - _askedMs > RefusalMs;
            var isRefusal = _verdict is { IsCompletedSuccessfully: true, Result: false };
            if (_verdict is null or { IsFaulted: true } || (isRefusal && isOld))
            {
                _askedMs = Environment.TickCount64;
                _verdict = Task.Run(GreetAsync);
            }
            return _verdict;
        }
    }

    private async Task<bool> GreetAsync()
    {
        await using var stream = await connect(CancellationToken.None);
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            var first = new byte[4];
            await stream.WriteAsync(Greeting, limit.Token);
            await stream.ReadExactlyAsync(first, limit.Token);
            return ResponseHead.IsHttp2(new(first));
        }
        catch (IOException)
        {
            return false;
        }
        catch (OperationCanceledException)
        {
            // A server of HTTP/1 refuses the greeting at once. This one is slow, and gets what the client has asked for.
            return true;
        }
    }
}
