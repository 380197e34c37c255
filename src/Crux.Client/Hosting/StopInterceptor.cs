using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Crux.Client.Hosting;

/// <summary>Gives a stream that the service's stop has ended the status UNAVAILABLE, whether its handler then throws or returns.</summary>
internal sealed class StopInterceptor(ServingState state) : Interceptor
{
    private static readonly Status Stopping = new(StatusCode.Unavailable, "The service is stopping: start the call again to reach another instance.");

    public override async Task<TResponse> ClientStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream, ServerCallContext context, ClientStreamingServerMethod<TRequest, TResponse> continuation)
    {
        TResponse response = null!;
        await RunAsync(context, async () => response = await continuation(requestStream, context));
        return response;
    }

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request, IServerStreamWriter<TResponse> responseStream, ServerCallContext context, ServerStreamingServerMethod<TRequest, TResponse> continuation) =>
        RunAsync(context, () => continuation(request, responseStream, context));

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream, IServerStreamWriter<TResponse> responseStream, ServerCallContext context, DuplexStreamingServerMethod<TRequest, TResponse> continuation) =>
        RunAsync(context, () => continuation(requestStream, responseStream, context));

    private async Task RunAsync(ServerCallContext context, Func<Task> handler)
    {
        // The application may serve gRPC on listeners of its own too.
        var ending = context.GetHttpContext().Features.Get<PeerConnection>() is null ? CancellationToken.None : state.Ending;
        if (ending.IsCancellationRequested)
            throw new RpcException(Stopping, new Metadata { { CruxTrailers.Stopped, "1" }, { CruxTrailers.NotProcessed, "1" } });
        try
        {
            await handler();
        }
        catch (Exception) when (ending.IsCancellationRequested)
        {
            // The handler was interrupted; the status below says why.
        }
        if (ending.IsCancellationRequested)
            throw new RpcException(Stopping, new Metadata { { CruxTrailers.Stopped, "1" } });
    }
}
