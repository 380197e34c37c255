using Crux.Services;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Crux.Hollow.Nodes;

/// <summary>Counts the bytes of the messages that a node receives on its streams from proctor and the steward.</summary>
internal sealed class CountedPeers(IPeers peers) : Interceptor, IPeers
{
    private long _bytes;

    public long Bytes => Interlocked.Read(ref _bytes);

    public CallInvoker Connect(Member member) => peers.Connect(member).Intercept(this);

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context, AsyncDuplexStreamingCallContinuation<TRequest, TResponse> continuation)
    {
        var call = continuation(context);
        var messages = new Reader<TResponse>(call.ResponseStream, this);
        return new(call.RequestStream, messages, call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);
    }

    private sealed class Reader<T>(IAsyncStreamReader<T> messages, CountedPeers owner) : IAsyncStreamReader<T>
    {
        public T Current => messages.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (!await messages.MoveNext(cancellationToken))
                return false;
            // Leases are renewed all the time, whatever changes.
            if (Current is IMessage message and not Scheduling.ProctorMessage { Lease: not null })
                Interlocked.Add(ref owner._bytes, message.CalculateSize());
            return true;
        }
    }
}
