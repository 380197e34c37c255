using Grpc.Core;

namespace Crux.Client.Attempts;

/// <summary>One server-streaming call as its caller sees it; repeated, where that does no harm, until the first message has come or the caller has its headers.</summary>
internal sealed class StreamAttempts<TResponse>(CallNote note, AttemptRules rules, Func<AsyncServerStreamingCall<TResponse>> start, CancellationToken cancelled)
    : IAsyncStreamReader<TResponse>, IDisposable
{
    // Not linked to the caller's token: a link lasts as long as that token, and most callers never dispose a call.
    private readonly CancellationTokenSource _disposed = new();
    private readonly CallHeaders _headers = new(note);
    private readonly CancellationTokenSource _unread = new();
    private AsyncServerStreamingCall<TResponse> _attempt = null!;
    private Task<bool>? _first;
    private RpcException? _failure;
    private bool _hasMessage;

    private bool IsOver => _disposed.IsCancellationRequested || cancelled.IsCancellationRequested;

    public TResponse Current => _attempt.ResponseStream.Current;

    public AsyncServerStreamingCall<TResponse> Start()
    {
        Place();
        // Begun before anybody asks for it: who waits for the headers before reading is to have them from an attempt that stands.
        _first = ReadAsync(_unread.Token);
        _ = ShowHeadersAsync(_first);
        return new AsyncServerStreamingCall<TResponse>(
            this,
            _ => _headers.AskAsync(),
            _ => _failure?.Status ?? _attempt.GetStatus(),
            _ => _failure?.Trailers ?? _attempt.GetTrailers(),
            _ => Dispose(),
            this);
    }

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _first, null) is not { } first)
            return await ReadAsync(cancellationToken);
        await using var cancelling = cancellationToken.UnsafeRegister(unread => ((CancellationTokenSource)unread!).Cancel(), _unread);
        return await first;
    }

    public void Dispose()
    {
        _disposed.Cancel();
        _attempt.Dispose();
    }

    private async Task<bool> ReadAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var hasNext = await _attempt.ResponseStream.MoveNext(cancellationToken);
                _hasMessage |= hasNext;
                return hasNext;
            }
            catch (RpcException failure) when (!_hasMessage && !IsOver && !cancellationToken.IsCancellationRequested && rules.MayRepeat(failure) && _headers.TryDrop())
            {
                _attempt.Dispose();
                if (!await rules.IsPreparedAsync(failure, _disposed.Token, cancelled, cancellationToken))
                    throw _failure = AttemptRules.CancelledInPause(failure);
                Place();
                if (_disposed.IsCancellationRequested)
                    _attempt.Dispose();
            }
            catch (RpcException failure)
            {
                _failure = IsOver ? AttemptRules.AsAnswered(failure) : rules.Explain(failure);
                throw _failure;
            }
        }
    }

    private void Place()
    {
        var attempt = _attempt = AttemptsInterceptor.Flow(note, start);
        _headers.Follow(() => attempt.ResponseHeadersAsync);
    }

    private async Task ShowHeadersAsync(Task first)
    {
        await first.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var headers = _attempt.ResponseHeadersAsync;
        await ((Task)headers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _headers.Settle(headers);
    }
}
