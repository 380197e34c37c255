using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Crux.Services;

/// <summary>
/// Makes a write to a broken request stream fail as every other part of a call does. gRPC's client lets HTTP's own exception through
/// if the connection closes during the write, and no caller expects that one.
/// </summary>
public sealed class WriteFaultInterceptor : Interceptor
{
    public static WriteFaultInterceptor Instance { get; } = new();

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncClientStreamingCallContinuation<TRequest, TResponse> continuation
    )
    {
        var call = continuation(context);
        var writer = new Writer<TRequest>(call.RequestStream);
        return new(
            writer,
            call.ResponseAsync,
            call.ResponseHeadersAsync,
            call.GetStatus,
            call.GetTrailers,
            call.Dispose
        );
    }

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncDuplexStreamingCallContinuation<TRequest, TResponse> continuation
    )
    {
        var call = continuation(context);
        var writer = new Writer<TRequest>(call.RequestStream);
        return new(
            writer,
            call.ResponseStream,
            call.ResponseHeadersAsync,
            call.GetStatus,
            call.GetTrailers,
            call.Dispose
        );
    }

    private sealed class Writer<T>(IClientStreamWriter<T> stream) : IClientStreamWriter<T>
    {
        public WriteOptions? WriteOptions
        {
            get => stream.WriteOptions;
            set => stream.WriteOptions = value;
        }

        public Task CompleteAsync() => stream.CompleteAsync();

        public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

        public async Task WriteAsync(T message, CancellationToken cancellationToken)
        {
            try
            {
                await stream.WriteAsync(message, cancellationToken);
            }
            catch (HttpRequestException problem)
            {
                throw new RpcException(new Status(StatusCode.Unavailable, problem.Message, problem));
            }
        }
    }
}
