using System.Security.Cryptography;
using Crux.Client.Hosting;
using Crux.Protos;
using Crux.Protos.Samples;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Crux.Client.Tests;

public sealed class RotationTests
{
    private const int Callers = 16;
    private const int Rotations = 25;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Keys_of_both_ends_are_replaced_again_and_again_under_calls_and_none_fails()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3", options => options.KeyOverlap = TimeSpan.FromMilliseconds(20));
        await using var channel = Client(node);
        await TableAsync(channel);
        var keys = service.App.Services.GetRequiredService<ServiceRun>().Listener.Keys;
        var pins = new HashSet<string> { Convert.ToHexString(keys.Current.Pin) };
        using var enough = new CancellationTokenSource();
        long calls = 0;
        var calling = Enumerable.Range(0, Callers).Select(_ => Task.Run(async () =>
        {
            while (!enough.IsCancellationRequested)
            {
                await TableAsync(channel);
                Interlocked.Increment(ref calls);
            }
        })).ToList();

        for (var turn = 1; turn <= Rotations; turn++)
        {
            var generation = node.Generations.Turn("", atOnce: false).Number;
            await Eventually.True(() => keys.Current.Generation == generation && channel.Route.Ready is [{ Key.Generation: var own }] && own == generation, $"both ends have new keys, turn {turn}");
            await Eventually.True(() => channel.Route.Ready is [{ Offering.Pin: var pin }] && pin == Convert.ToHexString(keys.Current.Pin), "the client came to the new key");
            pins.Add(Convert.ToHexString(keys.Current.Pin));
        }

        await enough.CancelAsync();
        // One that failed throws here.
        await Task.WhenAll(calling);
        Assert.Equal((Rotations + 1, Rotations), (pins.Count, keys.Turns));
        Assert.True(calls > Rotations, $"{calls} calls");
    }

    [Fact]
    public async Task A_stream_that_runs_while_keys_are_replaced_goes_on()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3", options => options.KeyOverlap = TimeSpan.Zero);
        await using var channel = Client(node);
        using var watch = new Grpc.Health.V1.Health.HealthClient(channel).Watch(new Grpc.Health.V1.HealthCheckRequest(), cancellationToken: Cancel);
        Assert.True(await watch.ResponseStream.MoveNext(Cancel));
        var next = watch.EndAsync();

        var generation = node.Generations.Turn("", atOnce: false).Number;
        await Eventually.True(() => channel.Route.Ready is [{ Key.Generation: var own }] && own == generation, "the client has a new key");
        await TableAsync(channel);

        Assert.False(next.IsCompleted);
    }

    [Fact]
    public async Task A_key_that_was_taken_back_at_once_loses_its_connections_to_the_first_one_of_the_new_generation()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3");
        await using var thief = await Thief.StealAsync(node, service, "web");
        Assert.Null(await thief.TryAsync());
        using var stream = thief.Watch();
        Assert.True(await stream.ResponseStream.MoveNext(Cancel));
        var next = stream.EndAsync();

        node.Generations.Turn("web", atOnce: true);
        await using var honest = Client(node);
        await TableAsync(honest);

        await Assert.ThrowsAsync<RpcException>(() => next);
        Assert.NotNull(await thief.TryAsync());
        await TableAsync(honest);
    }

    [Fact]
    public async Task A_key_of_the_generation_before_the_last_is_refused_and_one_of_the_last_is_not()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3");
        await using var first = await Thief.StealAsync(node, service, "web");
        node.Generations.Turn("web", atOnce: false);
        await using var second = await Thief.StealAsync(node, service, "web");
        Assert.Null(await second.TryAsync());
        Assert.Null(await first.TryAsync());

        node.Generations.Turn("web", atOnce: false);
        await using var honest = Client(node);
        await TableAsync(honest);

        await using var again = first.Again();
        await using var stillGood = second.Again();
        Assert.NotNull(await again.TryAsync());
        Assert.Null(await stillGood.TryAsync());
    }

    [Fact]
    public async Task An_endpoint_that_has_new_keys_takes_none_that_was_signed_for_the_key_before_the_last()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3", options => options.KeyOverlap = TimeSpan.Zero);
        var keys = service.App.Services.GetRequiredService<ServiceRun>().Listener.Keys;
        await using var thief = await Thief.StealAsync(node, service, "web");
        for (var turn = 1; turn <= 2; turn++)
        {
            await using (var before = thief.Again())
                Assert.Null(await before.TryAsync());
            node.Generations.Turn("galumph2_3", atOnce: false);
            await Eventually.True(() => keys.Turns == turn, "the endpoint has a new key");
        }

        await using var after = thief.Again();
        Assert.NotNull(await after.TryAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_process_takes_a_new_key_whichever_of_its_services_is_turned(bool atOnce)
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(
            node.Socket, "galumph2_3", options => options.KeyOverlap = TimeSpan.Zero, builder => builder.AddCruxService<OwnService>("burble1_1"));
        var keys = service.App.Services.GetRequiredService<ServiceRun>().Listener.Keys;
        await node.UntilListedAsync("burble1", offers => offers.Count == 1, "the second service");

        for (var turn = 1; turn <= 4; turn++)
        {
            var generation = node.Generations.Turn(turn % 2 == 0 ? "galumph2_3" : "burble1_1", atOnce).Number;
            await Eventually.True(() => keys.Turns == turn && keys.Current.Generation == generation, $"a new key, turn {turn}");
        }
    }

    [Fact]
    public async Task A_key_that_several_services_share_is_signed_as_of_the_newest_generation_of_any()
    {
        await using var node = await LocalNode.StartNewAsync();
        var newest = node.Generations.Turn("burble1_1", atOnce: false).Number;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        var reply = await node.Reeve.EnrollAsync(
            new EnrollRequest { Service = "galumph2_3", Also = { "burble1_1" }, Endpoint = "0.0.0.0:41234", PublicKey = ByteString.CopyFrom(key.ExportSubjectPublicKeyInfo()) }, cancellationToken: Cancel);

        Assert.Equal(newest, IdentityStatement.Parser.ParseFrom(reply.Statement.Statement).Generation);
    }

    [Fact]
    public async Task Keys_that_are_taken_back_at_once_wait_for_no_turn_that_is_under_way()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3", options => options.KeyOverlap = TimeSpan.FromMinutes(10));
        var keys = service.App.Services.GetRequiredService<ServiceRun>().Listener.Keys;
        await node.UntilListedAsync("galumph2", offers => offers.Count == 1, "the service");
        node.Generations.Turn("galumph2_3", atOnce: false);
        await Eventually.True(() => keys.Next is not null, "the next key is published");

        var generation = node.Generations.Turn("galumph2_3", atOnce: true).Number;

        await Eventually.True(() => keys.Current.Generation == generation, "a key that counts is shown");
    }

    /// <summary>The connection that a stream kept open stood for its successor, which was put off; and could take no call.</summary>
    [Fact]
    public async Task A_client_is_in_a_hurry_where_the_server_s_key_was_taken_back_at_once()
    {
        await using var node = await LocalNode.StartNewAsync();
        // The first keys of a node have none before them, and so count as urgent themselves.
        node.Generations.Turn("web", atOnce: false);
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3", options => options.DrainGrace = TimeSpan.Zero);
        await using var channel = CruxChannel.For("galumph2", options => (options.Socket, options.ClientName, options.RenewalSpread) = (node.Socket, "web", TimeSpan.FromMinutes(10)));
        using var watch = new Grpc.Health.V1.Health.HealthClient(channel).Watch(new Grpc.Health.V1.HealthCheckRequest(), cancellationToken: Cancel);
        Assert.True(await watch.ResponseStream.MoveNext(Cancel));
        var before = channel.Route.Ready.Single().Offering.Pin;

        node.Generations.Turn("galumph2_3", atOnce: true);

        await Eventually.True(() => channel.Route.Ready is [{ Offering.Pin: var pin }] && pin != before, "the client came to the new key");
        await TableAsync(channel);
    }

    /// <summary>A thief that held a stream open, and did not heed the request to go, made calls for ever.</summary>
    [Fact]
    public async Task A_connection_under_a_key_that_counts_no_more_gets_no_further_call()
    {
        await using var node = await LocalNode.StartNewAsync();
        var peer = new TaskCompletionSource<PeerConnection>();
        await using var service = await TestService.StartAsync(
            node.Socket, "galumph2_3", map: app => app.MapGet("/", (HttpContext context) => peer.TrySetResult(context.Features.Get<PeerConnection>()!)));
        var run = service.App.Services.GetRequiredService<ServiceRun>();
        await using var thief = await Thief.StealAsync(node, service, "web");
        await thief.GetAsync("/");

        node.Generations.Turn("galumph2_3", atOnce: true);
        await Eventually.True(() => run.Listener.Keys.Turns == 1, "the new key is shown");

        var call = new DefaultHttpContext();
        await run.Gate.ServeAsync(call, await peer.Task, new("/", Target: 0, IsPage: true), _ => Task.CompletedTask);
        Assert.Equal(StatusCodes.Status503ServiceUnavailable, call.Response.StatusCode);
    }

    private static CruxChannel Client(LocalNode node) => CruxChannel.For("galumph2", options =>
    {
        options.Socket = node.Socket;
        options.ClientName = "web";
        options.RenewalSpread = TimeSpan.Zero;
    });

    private static async Task TableAsync(ChannelBase channel) =>
        await new Galumph.GalumphClient(channel).TableAsync(new TableRequest(), deadline: DateTime.UtcNow + Eventually.Patience, cancellationToken: Cancel);
}
