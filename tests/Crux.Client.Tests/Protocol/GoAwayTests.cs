using Crux.Client.Tests.Streams;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;

namespace Crux.Client.Tests.Protocol;

public sealed class GoAwayTests
{
    private static readonly StringValue Word = new() { Value = "word" };

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_request_stream_is_not_sent_again_empty(bool keepsListening)
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var first = new RawInstance();
        await using var second = new RawInstance();
        foreach (var instance in (RawInstance[])[first, second])
        {
            await instance.RegisterAsync(node);
            instance.GoesAway = bytes =>
            {
                if (!keepsListening)
                    instance.StopListening();
                return bytes > 0;
            };
        }
        await using var channel = CruxChannel.For("streams1", options => options.Socket = node.Socket);
        await Eventually.True(() => channel.Route.Ready.Count == 2, "connected to both");
        using var call = channel
            .CreateCallInvoker()
            .AsyncClientStreamingCall(StreamService.CollectMethod, null, new(cancellationToken: Cancel));

        for (var i = 0; i < 3; i++)
            await call.RequestStream.WriteAsync(Word, Cancel);
        await call.RequestStream.CompleteAsync();

        var failure = await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);
        Assert.Equal(
            (StatusCode.Unavailable, CruxTrailers.Indeterminate),
            (failure.StatusCode, CruxFailure.Of(failure)?.Reason)
        );
        Assert.Empty(first.Completed.Concat(second.Completed));
    }

    [Fact]
    public async Task A_single_request_is_sent_again_whole()
    {
        await using var node = await LocalNode.StartNewAsync();
        var requests = 0;
        await using var instance = new RawInstance { GoesAway = _ => Interlocked.Increment(ref requests) == 1 };
        await instance.RegisterAsync(node);
        await using var channel = CruxChannel.For("streams1", options => options.Socket = node.Socket);
        using var call = channel
            .CreateCallInvoker()
            .AsyncServerStreamingCall(StreamService.TellMethod, null, new(cancellationToken: Cancel), Word);

        Assert.True(await call.ResponseStream.MoveNext(Cancel));

        Assert.Equal([5 + Word.CalculateSize()], instance.Completed);
    }
}
