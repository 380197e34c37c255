using Crux.Store.Keepers;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Store.Tests;

/// <summary>A leader's stream to one follower. An answer names replica 1 if it came through a stream, and 2 if through a single call.</summary>
public sealed class RaftLinkTests
{
    private FakeChannel _channel = new();

    [Fact]
    public async Task However_a_stream_breaks_the_batch_goes_in_a_single_call_and_the_next_in_a_new_stream()
    {
        using var link = NewLink();
        Exception[] faults =
        [
            new IOException(),
            new HttpRequestException(),
            new ObjectDisposedException("channel"),
            new OperationCanceledException(),
            new RpcException(new Status(StatusCode.Unavailable, "")),
        ];
        foreach (var fault in faults)
        {
            _channel.Fault = fault;
            Assert.Equal(2UL, await DeliverAsync(link));
            _channel.Fault = null;
            Assert.Equal((1UL, 1UL), (await DeliverAsync(link), await DeliverAsync(link)));
        }
        Assert.Equal(faults.Length + 1, _channel.Streams);
    }

    private static async Task<ulong> DeliverAsync(RaftLink link) =>
        (
            await link.DeliverAsync(null!, new RaftBatch { Messages = { new RaftMessage { Kind = RaftKind.Append } } })
        ).Replica;

    private RaftLink NewLink() =>
        new(_ => _channel, (_, _) => Task.FromResult(new Delivered { Replica = 2 }), CancellationToken.None);

    private sealed class FakeChannel : CallInvoker, IClientStreamWriter<RaftBatch>, IAsyncStreamReader<Delivered>
    {
        public Exception? Fault { get; set; }

        public int Streams { get; private set; }

        public WriteOptions? WriteOptions { get; set; }

        public Delivered Current => new() { Replica = 1 };

        public Task WriteAsync(RaftBatch message) => Fault is null ? Task.CompletedTask : Task.FromException(Fault);

        public Task CompleteAsync() => Task.CompletedTask;

        public Task<bool> MoveNext(CancellationToken cancellationToken) => Task.FromResult(true);

        public override AsyncDuplexStreamingCall<TIn, TOut> AsyncDuplexStreamingCall<TIn, TOut>(
            Method<TIn, TOut> method,
            string? host,
            CallOptions options
        )
        {
            Streams++;
            var (writer, reader) = ((IClientStreamWriter<TIn>)(object)this, (IAsyncStreamReader<TOut>)(object)this);
            return new(
                writer,
                reader,
                Task.FromResult(new Metadata()),
                () => Status.DefaultSuccess,
                () => [],
                () => { }
            );
        }

        public override TOut BlockingUnaryCall<TIn, TOut>(
            Method<TIn, TOut> method,
            string? host,
            CallOptions options,
            TIn request
        ) => throw new NotSupportedException();

        public override AsyncUnaryCall<TOut> AsyncUnaryCall<TIn, TOut>(
            Method<TIn, TOut> method,
            string? host,
            CallOptions options,
            TIn request
        ) => throw new NotSupportedException();

        public override AsyncServerStreamingCall<TOut> AsyncServerStreamingCall<TIn, TOut>(
            Method<TIn, TOut> method,
            string? host,
            CallOptions options,
            TIn request
        ) => throw new NotSupportedException();

        public override AsyncClientStreamingCall<TIn, TOut> AsyncClientStreamingCall<TIn, TOut>(
            Method<TIn, TOut> method,
            string? host,
            CallOptions options
        ) => throw new NotSupportedException();
    }
}
