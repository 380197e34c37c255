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

    private long _finished, _failed, _open;

    public ServedCalls Totals => new() { Failed = Volatile.Read(ref _failed), Finished = Volatile.Read(ref _finished), Open = Volatile.Read(ref _open) };

    public async Task CountAsync(RequestDelegate next, HttpContext context)
    {
        var type = context.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method.Type;
        var (open, hasReturned) = (type == MethodType.Unary ? 1 : 0, false);
        Interlocked.Add(ref _open, open);
        try
        {
            await next(context);
            hasReturned = true;
        }
        finally
        {
            Interlocked.Increment(ref _finished);
            if (IsServerError(context, type == MethodType.Unary, hasReturned))
                Interlocked.Increment(ref _failed);
            Interlocked.Add(ref _open, -open);
        }
    }

    private static bool IsServerError(HttpContext context, bool isUnary, bool hasReturned)
    {
        var call = context.Features.Get<IServerCallContextFeature>()?.ServerCallContext;
        if (call?.Status.StatusCode == StatusCode.OK && hasReturned)
            return false;
        if (context.RequestAborted.IsCancellationRequested || call?.Status.StatusCode == StatusCode.DeadlineExceeded)
            return isUnary && call?.Deadline < DateTime.UtcNow + DeadlineSlack;
        // gRPC answers a method that doesn't exist without making a call context.
        return !hasReturned || (call is null
            ? context.Response.StatusCode >= StatusCodes.Status500InternalServerError || context.Response.Headers.GrpcStatus == "12"
            : call.Status.StatusCode is StatusCode.Unknown or StatusCode.Unimplemented or StatusCode.Internal or StatusCode.Unavailable or StatusCode.DataLoss);
    }
}
