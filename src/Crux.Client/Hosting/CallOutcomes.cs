using Crux.Protos;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Crux.Client.Hosting;

/// <summary>Counts how calls end, so that an update can tell a version that answers with errors. Thread-safe.</summary>
internal sealed class CallOutcomes
{
    /// <summary>A caller's deadline ends a little before the server's copy of it, and arrives as a cancellation.</summary>
    private static readonly TimeSpan DeadlineSlack = TimeSpan.FromMilliseconds(100);

    /// <summary>Only the calls that begin this soon after the first one count as open, so that a service with slow calls also gets to zero.</summary>
    private const long FirstCallsMs = 1_000;

    private long _finished,
        _failed,
        _open,
        _firstCallMs;

    /// <summary>Whether an update is judging this process. A call then counts when it is aborted, even if its handler never returns.</summary>
    public bool IsWatched { get; set; }

    public ServedCalls Totals =>
        new()
        {
            Failed = Volatile.Read(ref _failed),
            Finished = Volatile.Read(ref _finished),
            Open = Volatile.Read(ref _open),
        };

    public async Task CountAsync(RequestDelegate next, HttpContext context)
    {
        var (isUnary, hasReturned) = (
            context.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method.Type == MethodType.Unary,
            false
        );
        var open = isUnary && IsAmongFirst() ? 1 : 0;
        Interlocked.Add(ref _open, open);
        await using var abort = isUnary && IsWatched ? CountOnAbort(context) : default;
        try
        {
            await next(context);
            hasReturned = true;
        }
        finally
        {
            if (abort == default || abort.Unregister())
                Count(IsServerError(context, isUnary, hasReturned));
            Interlocked.Add(ref _open, -open);
        }
    }

    private CancellationTokenRegistration CountOnAbort(HttpContext context) =>
        context.RequestAborted.Register(() => Count(IsServerError(context, isUnary: true, hasReturned: false)));

    private bool IsAmongFirst()
    {
        var now = Environment.TickCount64;
        if (_firstCallMs == 0)
            Interlocked.CompareExchange(ref _firstCallMs, now, 0);
        return now - _firstCallMs < FirstCallsMs;
    }

    private void Count(bool hasFailed)
    {
        Interlocked.Increment(ref _finished);
        if (hasFailed)
            Interlocked.Increment(ref _failed);
    }

    private static bool IsServerError(HttpContext context, bool isUnary, bool hasReturned)
    {
        var call = context.Features.Get<IServerCallContextFeature>()?.ServerCallContext;
        if (call?.Status.StatusCode == StatusCode.OK && hasReturned)
            return false;
        if (context.RequestAborted.IsCancellationRequested || call?.Status.StatusCode == StatusCode.DeadlineExceeded)
            return isUnary && call?.Deadline < DateTime.UtcNow + DeadlineSlack;
        // gRPC answers a method that doesn't exist without making a call context.
        return !hasReturned
            || (
                call is null
                    ? context.Response.StatusCode >= StatusCodes.Status500InternalServerError
                        || context.Response.Headers.GrpcStatus == "12"
                    : call.Status.StatusCode
                        is StatusCode.Unknown
                            or StatusCode.Unimplemented
                            or StatusCode.Internal
                            or StatusCode.Unavailable
                            or StatusCode.DataLoss
            );
    }
}
