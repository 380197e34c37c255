using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Crux.Client.Hosting;

/// <summary>Gives a stream that the service's stop has ended the status UNAVAILABLE, whether its handler then throws or returns.</summary>
internal sealed class StopInterceptor(ServingState state) : Interceptor
{
    private static readonly Status Stopping = new(
        StatusCode.Unavailable,
        "The service is stopping, and may have processed a part of this call. Start it again to reach another instance."
    );

    public override async Task<TResponse> ClientStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        ServerCallContext context,
        ClientStreamingServerMethod<TRequest, TResponse> continuation
    )
    {
        TResponse response = null!;
        var requests = new WatchedReader<TRequest>(requestStream, state);
        // An upload that was read to its end and answered is done, however late; its caller must not send it again.
        await RunAsync(
            context,
            async () => response = await continuation(requests, context),
            () => response is not null && requests.IsComplete
        );
        return response;
    }

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation
    ) => RunAsync(context, () => continuation(request, responseStream, context));

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation
    ) => RunAsync(context, () => continuation(requestStream, responseStream, context));

    private async Task RunAsync(ServerCallContext context, Func<Task> handler, Func<bool>? isComplete = null)
    {
        // The application may serve gRPC on listeners of its own too.
        var ending = context.GetHttpContext().Features.Get<PeerConnection>() is null
            ? CancellationToken.None
            : state.Ending;
        if (ending.IsCancellationRequested)
            throw new RpcException(
                Stopping,
                new Metadata { { CruxTrailers.Stopped, "1" }, { CruxTrailers.NotProcessed, "1" } }
            );
        try
        {
            await handler();
        }
        catch (Exception) when (ending.IsCancellationRequested)
        {
            // The handler was interrupted; the status below says why.
        }
        if (ending.IsCancellationRequested && isComplete?.Invoke() != true)
            throw new RpcException(Stopping, new Metadata { { CruxTrailers.Stopped, "1" } });
    }

    private sealed class WatchedReader<T>(IAsyncStreamReader<T> inner, ServingState state) : IAsyncStreamReader<T>
    {
        /// <summary>Whether the client ended the stream, and not the stop.</summary>
        public bool IsComplete { get; private set; }

        public T Current => inner.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            var hasNext = await inner.MoveNext(cancellationToken);
            IsComplete |= !hasNext && !state.Ending.IsCancellationRequested;
            return hasNext;
        }
    }
}
