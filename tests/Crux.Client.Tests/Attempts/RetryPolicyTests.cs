using Crux.Client.Tests.Streams;
using Crux.Protos.Samples;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Crux.Client.Tests.Attempts;

/// <summary>The rules of gRFC A6.</summary>
public sealed class RetryPolicyTests : IAsyncLifetime
{
    private readonly StreamScript _script = new();
    private LocalNode _node = null!;
    private TestService _service = null!;
    private CruxChannel _channel = null!;
    private int _attempts;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _node = await LocalNode.StartNewAsync();
        _service = await TestService.StartAsync(_node.Socket, "galumph2_3", extend: builder =>
        {
            builder.Services.AddSingleton(_script).AddHttpContextAccessor();
            builder.AddCruxService<StreamService>("galumph2_3");
        });
        _channel = CruxChannel.For("galumph2", options =>
        {
            options.Socket = _node.Socket;
            options.IdempotentMethods.Add($"{StreamService.Name}/Tell");
        });
    }

    public async ValueTask DisposeAsync()
    {
        await _channel.DisposeAsync();
        await _service.DisposeAsync();
        await _node.DisposeAsync();
    }

    [Theory]
    [InlineData("-1")]
    [InlineData("soon")]
    [InlineData("3600000")]
    public async Task A_pushback_that_is_negative_unreadable_or_past_the_deadline_stops_retries(string pushback)
    {
        _service.Names.BeforeAnswer = () => Refuse(pushback);

        var failure = await Assert.ThrowsAsync<RpcException>(() => Table().ResponseAsync);

        Assert.Equal((StatusCode.Unavailable, 1), (failure.StatusCode, _attempts));
    }

    [Fact]
    public async Task A_retry_waits_as_long_as_the_pushback_says()
    {
        var times = new List<long>();
        _service.Names.BeforeAnswer = () =>
        {
            times.Add(TimeProvider.System.GetTimestamp());
            return times.Count == 1 ? Refuse("700") : Task.CompletedTask;
        };

        await Table();

        Assert.True(TimeProvider.System.GetElapsedTime(times[0], times[1]) >= TimeSpan.FromMilliseconds(650));
    }

    [Fact]
    public async Task Retries_are_throttled_while_they_keep_failing()
    {
        _service.Names.BeforeAnswer = () => Refuse("0");

        for (var i = 0; i < 100; i++)
            await Assert.ThrowsAsync<RpcException>(() => Table().ResponseAsync);

        // 500 without a throttle.
        Assert.InRange(_attempts, 200, 400);
    }

    [Fact]
    public void Calls_that_succeed_refill_the_budget()
    {
        var budget = new Client.Attempts.RetryBudget(new Microsoft.Extensions.Time.Testing.FakeTimeProvider());
        budget.Spend(100);
        Assert.False(budget.AllowsRetry);
        for (var i = 0; i < 11; i++)
            budget.Earn();
        Assert.True(budget.AllowsRetry);
    }

    [Fact]
    public async Task Retries_that_succeed_are_not_throttled()
    {
        _service.Names.BeforeAnswer = () => _attempts % 5 < 4 ? Refuse("0") : Task.FromResult(_attempts++);

        for (var i = 0; i < 50; i++)
            await Table();

        Assert.Equal(250, _attempts);
    }

    [Fact]
    public async Task A_stream_is_not_retried_after_its_headers_were_delivered()
    {
        var delivered = new TaskCompletionSource();
        _script.Run = async (_, _, _, cancel) =>
        {
            await SendHeadersAsync();
            await delivered.Task.WaitAsync(cancel);
            throw new RpcException(new Status(StatusCode.Unavailable, "later"));
        };
        using var call = _channel
            .CreateCallInvoker()
            .AsyncServerStreamingCall(
                StreamService.TellMethod,
                null,
                new(cancellationToken: Cancel),
                new StringValue()
            );

        await call.ResponseHeadersAsync;
        delivered.SetResult();

        await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Cancel));
        Assert.Equal(1, _script.Begun);
    }

    [Fact]
    public async Task Unary_headers_come_before_the_body_and_then_the_call_is_not_retried()
    {
        var delivered = new TaskCompletionSource();
        _service.Names.BeforeAnswer = async () =>
        {
            await SendHeadersAsync();
            await delivered.Task.WaitAsync(Eventually.Patience, Cancel);
            await Refuse("0");
        };
        using var call = Table();

        await call.ResponseHeadersAsync;
        delivered.SetResult();

        var failure = await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);
        Assert.Equal((StatusCode.Unavailable, 1), (failure.StatusCode, _attempts));
    }

    [Fact]
    public async Task Headers_that_the_caller_never_asks_for_prevent_no_retry()
    {
        _service.Names.BeforeAnswer = async () =>
        {
            await SendHeadersAsync();
            if (_attempts == 0)
                await Refuse("0");
        };

        await Table();

        Assert.Equal(1, _attempts);
    }

    private AsyncUnaryCall<TableReply> Table() =>
        new Galumph.GalumphClient(_channel).TableAsync(new TableRequest(), cancellationToken: Cancel);

    private async Task SendHeadersAsync() =>
        await _service
            .App.Services.GetRequiredService<IHttpContextAccessor>()
            .HttpContext!.Response.BodyWriter.FlushAsync(Cancel);

    private Task Refuse(string pushback)
    {
        Interlocked.Increment(ref _attempts);
        throw new RpcException(
            new Status(StatusCode.Unavailable, "later"),
            new Metadata { { "grpc-retry-pushback-ms", pushback } }
        );
    }
}
