using System.Threading.Channels;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Crux.Client.Tests.Streams;

public sealed class StoppedStreamTests
{
    private static readonly StringValue Word = new() { Value = "word" };

    private readonly StreamScript _script = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("waits for its token")]
    [InlineData("returns when cancelled")]
    [InlineData("reads without a token")]
    public async Task A_stream_that_outlasts_the_grace_period_ends_with_a_status_that_says_so(string handler)
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await StartAsync(node, TimeSpan.FromMilliseconds(100));
        await using var channel = CruxChannel.For("streams1", options => options.Socket = node.Socket);
        _script.Run = async (_, heard, told, cancel) =>
        {
            await told!.WriteAsync(Word, cancel);
            if (handler == "reads without a token")
                await heard!.MoveNext(CancellationToken.None);
            else
                await Task.Delay(Timeout.InfiniteTimeSpan, cancel)
                    .ConfigureAwait(
                        handler == "waits for its token"
                            ? ConfigureAwaitOptions.None
                            : ConfigureAwaitOptions.SuppressThrowing
                    );
        };
        using var call = Talk(channel);
        Assert.True(await call.ResponseStream.MoveNext(Cancel));

        var stopping = service.App.StopAsync(Cancel);

        IsStopping(await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Cancel)));
        IsStopping(await Assert.ThrowsAsync<RpcException>(() => call.RequestStream.WriteAsync(Word, Cancel)));
        await stopping;
    }

    [Theory]
    [InlineData(10, 3_600, 30, 27)]
    [InlineData(10, 3_600, 300, 297)]
    [InlineData(10, 20, 30, 20)]
    [InlineData(10, 0, 30, 10)]
    public void Streams_last_until_shortly_before_the_host_would_reset_them(
        int drain,
        int stream,
        int host,
        int expected
    ) =>
        Assert.Equal(
            expected,
            Client
                .Hosting.ServingState.StreamLimit(
                    TimeSpan.FromSeconds(drain),
                    TimeSpan.FromSeconds(stream),
                    TimeSpan.FromSeconds(host)
                )
                .TotalSeconds
        );

    [Fact]
    public async Task An_upload_that_was_read_to_its_end_gets_its_answer_after_the_grace_period()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await StartAsync(node, TimeSpan.FromMilliseconds(100));
        await using var channel = CruxChannel.For("streams1", options => options.Socket = node.Socket);
        var read = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        _script.Run = async (_, heard, _, cancel) =>
        {
            read.SetResult(await heard!.ReadAllAsync(cancel).CountAsync(cancel));
            await Task.Delay(Timeout.InfiniteTimeSpan, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        };
        using var call = channel
            .CreateCallInvoker()
            .AsyncClientStreamingCall(StreamService.CollectMethod, null, new(cancellationToken: Cancel));
        await call.RequestStream.WriteAsync(Word, Cancel);
        await call.RequestStream.CompleteAsync();
        Assert.Equal(1, await read.Task);

        await service.App.StopAsync(Cancel);

        Assert.Equal(new StringValue(), await call.ResponseAsync);
    }

    [Fact]
    public async Task A_handler_learns_of_the_stop_and_may_end_its_stream_itself()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await StartAsync(node, TimeSpan.FromMinutes(1));
        await using var channel = CruxChannel.For("streams1", options => options.Socket = node.Socket);
        _script.Run = async (_, _, told, cancel) =>
        {
            await told!.WriteAsync(Word, cancel);
            await Task.Delay(Timeout.InfiniteTimeSpan, _script.Last!.GetStoppingToken())
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await told.WriteAsync(new StringValue { Value = "goodbye" }, cancel);
        };
        using var call = Talk(channel);
        Assert.True(await call.ResponseStream.MoveNext(Cancel));

        var stopping = service.App.StopAsync(Cancel);

        Assert.Equal(
            ["goodbye"],
            await call.ResponseStream.ReadAllAsync(Cancel).Select(word => word.Value).ToListAsync(Cancel)
        );
        await stopping;
    }

    [Fact]
    public async Task The_static_form_tells_its_handlers_and_ends_its_streams_too()
    {
        await using var node = await LocalNode.StartNewAsync();
        using var quit = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        var running = CruxHost.RunAsync(
            ServeAsync,
            [
                $"--Crux:Socket={node.Socket}",
                "--Crux:DrainGrace=100ms",
                "--Crux:StreamGrace=500ms",
                "--Crux:Bind=127.0.0.1:0",
            ],
            NullLoggerFactory.Instance,
            quit.Token
        );
        await using var channel = CruxChannel.For("streams1", options => options.Socket = node.Socket);
        var told = CancellationToken.None;
        _script.Run = async (_, _, responses, cancel) =>
        {
            told = _script.Last!.GetStoppingToken();
            await responses!.WriteAsync(Word, cancel);
            await Task.Delay(Timeout.InfiniteTimeSpan, cancel);
        };
        using var call = Talk(channel);
        Assert.True(await call.ResponseStream.MoveNext(Cancel));

        await quit.CancelAsync();

        IsStopping(await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Cancel)));
        Assert.True(told.IsCancellationRequested);
        await running;
    }

    [Fact]
    public async Task A_write_on_a_lost_connection_throws_RpcException()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await StartAsync(node, TimeSpan.Zero);
        await using var channel = CruxChannel.For("streams1", options => options.Socket = node.Socket);
        _script.Run = async (_, _, told, cancel) =>
        {
            await told!.WriteAsync(Word, cancel);
            await Task.Delay(Timeout.InfiniteTimeSpan, cancel);
        };
        using var call = Talk(channel);
        Assert.True(await call.ResponseStream.MoveNext(Cancel));

        await Testing.CruxTestHosting.KillAsync(service.App);

        var failure = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            while (true)
                await call.RequestStream.WriteAsync(Word, Cancel);
        });
        Assert.Equal(
            (StatusCode.Unavailable, CruxTrailers.Indeterminate),
            (failure.StatusCode, CruxFailure.Of(failure)?.Reason)
        );
    }

    private static void IsStopping(RpcException failure) =>
        Assert.Equal((StatusCode.Unavailable, "stopping"), (failure.StatusCode, CruxFailure.Of(failure)?.Reason));

    private static AsyncDuplexStreamingCall<StringValue, StringValue> Talk(CruxChannel channel) =>
        channel
            .CreateCallInvoker()
            .AsyncDuplexStreamingCall(StreamService.TalkMethod, null, new(cancellationToken: Cancel));

    private Task<TestService> StartAsync(LocalNode node, TimeSpan grace) =>
        TestService.StartAsync(
            node.Socket,
            "galumph2_3",
            options => options.DrainGrace = grace,
            builder =>
            {
                builder.Services.AddSingleton(_script);
                builder.AddCruxService<StreamService>("streams1_1");
            }
        );

    [CruxService("streams1_1")]
    private async Task ServeAsync(CancellationToken quit, ChannelWriter<Heartbeat[]> alive, IServiceNetwork network)
    {
        await using var point = await network.ServeAsync(new StreamService(_script), quit);
        await alive.WriteAsync(
            [new Heartbeat { Instance = InstanceName.Parse("streams1_1"), ValidFor = TimeSpan.FromMinutes(5) }],
            quit
        );
        await Task.Delay(Timeout.InfiniteTimeSpan, quit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
