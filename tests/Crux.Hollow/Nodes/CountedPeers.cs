using Crux.Services;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Crux.Hollow.Nodes;

/// <summary>Counts the bytes of the messages that a node receives from proctor and the steward, and hands proctor's over in turns.</summary>
internal sealed class CountedPeers(IPeers peers, WorkLimit work) : Interceptor, IPeers
{
    private long _bytes;

    public long Bytes => Interlocked.Read(ref _bytes);

    public CallInvoker Connect(Member member) => peers.Connect(member).Intercept(this);

    public bool IsConnected(NodeId node) => peers.IsConnected(node);

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncDuplexStreamingCallContinuation<TRequest, TResponse> continuation
    )
    {
        var call = continuation(context);
        var messages = new Reader<TResponse>(call.ResponseStream, this, work);
        return new(
            call.RequestStream,
            messages,
            call.ResponseHeadersAsync,
            call.GetStatus,
            call.GetTrailers,
            call.Dispose
        );
    }

    private sealed class Reader<T>(IAsyncStreamReader<T> messages, CountedPeers owner, WorkLimit work)
        : IAsyncStreamReader<T>
    {
        public T Current => messages.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            var next = messages.MoveNext(cancellationToken);
            // One turn is for all the messages that have arrived meanwhile.
            var needsTurn = !next.IsCompleted;
            if (!await next)
                return false;
            // Leases are renewed all the time, whatever changes.
            if (Current is not IMessage message || message is Scheduling.ProctorMessage { Lease: not null })
                return true;
            Interlocked.Add(ref owner._bytes, message.CalculateSize());
            // The steward's are small, and a reeve that waits long for its first one gives up and comes again.
            if (needsTurn && message is Scheduling.ProctorMessage)
                await work.WaitForTurnAsync(cancellationToken);
            return true;
        }
    }
}
