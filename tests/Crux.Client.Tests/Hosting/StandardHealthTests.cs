using System.Threading.Channels;
using Grpc.Core;
using Grpc.Health.V1;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging.Abstractions;
using static Grpc.Health.V1.HealthCheckResponse.Types;

namespace Crux.Client.Tests.Hosting;

public sealed class StandardHealthTests
{
    private const string Name = "galumph.v2.Galumph";

    private readonly Channel<ServiceStatus> _statuses = Channel.CreateBounded<ServiceStatus>(1);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Health_knows_the_served_services_by_name_and_keeps_the_application_s_mapping()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3", extend: builder =>
        {
            builder.AddCruxService<OwnService>("galumph2_3");
            builder.Services.AddGrpcHealthChecks(options =>
                options.Services.Map("own.Own", check => check.Name == "crux")
            );
        });
        await using var channel = CruxChannel.For("galumph2", options => options.Socket = node.Socket);
        var health = new Health.HealthClient(channel);
        Assert.Equal(ServingStatus.Serving, await CheckAsync(health, Name));
        Assert.Equal(
            StatusCode.NotFound,
            (await Assert.ThrowsAsync<RpcException>(() => CheckAsync(health, "no.Such"))).StatusCode
        );
        await using var direct = await Thief.StealAsync(node, service, "probe");

        service.Names.Health = _ => Task.FromResult(HealthCheckResult.Unhealthy("broken"));

        Assert.Equal(
            (ServingStatus.NotServing, ServingStatus.Serving),
            (await CheckAsync(direct.Health, Name), await CheckAsync(direct.Health, "own.Own"))
        );
    }

    [Fact]
    public async Task A_draining_service_is_not_serving()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3", options =>
            options.DrainGrace = TimeSpan.FromMinutes(1)
        );
        await using var direct = await Thief.StealAsync(node, service, "probe");
        Assert.Equal(ServingStatus.Serving, await CheckAsync(direct.Health, ""));
        var release = new TaskCompletionSource();
        service.Names.BeforeAnswer = () => release.Task.WaitAsync(Eventually.Patience, Cancel);
        var held = direct.TryAsync();
        await Eventually.True(() => service.Calls == 1, "a call that keeps the service draining");

        var stopping = service.App.StopAsync(Cancel);
        await node.UntilListedAsync(
            "galumph2",
            offers => offers is [{ Entry.Status: Protos.Status.Draining }],
            "draining"
        );
        var status = await CheckAsync(direct.Health, "");

        release.SetResult();
        await Task.WhenAll(held, stopping);
        Assert.Equal(ServingStatus.NotServing, status);
    }

    [Fact]
    public async Task The_health_of_the_static_form_follows_its_heartbeats()
    {
        await using var node = await LocalNode.StartNewAsync();
        using var quit = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        var running = CruxHost.RunAsync(
            BeatAsync,
            [$"--Crux:Socket={node.Socket}", "--Crux:DrainQuiet=0", "--Crux:Bind=127.0.0.1:0"],
            NullLoggerFactory.Instance,
            quit.Token
        );
        await _statuses.Writer.WriteAsync(ServiceStatus.Serving, Cancel);
        await using var channel = CruxChannel.For("galumph2", options => options.Socket = node.Socket);
        using (
            var watch = new Health.HealthClient(channel).Watch(
                new HealthCheckRequest(),
                deadline: DateTime.UtcNow + Eventually.Patience,
                cancellationToken: Cancel
            )
        )
        {
            Assert.Equal(ServingStatus.Serving, await NextAsync(watch));

            await _statuses.Writer.WriteAsync(ServiceStatus.Unhealthy, Cancel);
            Assert.Equal(ServingStatus.NotServing, await NextAsync(watch));

            await _statuses.Writer.WriteAsync(ServiceStatus.Degraded, Cancel);
            Assert.Equal(ServingStatus.Serving, await NextAsync(watch));
        }
        _statuses.Writer.Complete();
        await running;
    }

    private static async Task<ServingStatus> NextAsync(AsyncServerStreamingCall<HealthCheckResponse> watch)
    {
        Assert.True(await watch.ResponseStream.MoveNext(Cancel));
        return watch.ResponseStream.Current.Status;
    }

    private static async Task<ServingStatus> CheckAsync(Health.HealthClient health, string service) =>
        (await health.CheckAsync(new HealthCheckRequest { Service = service }, cancellationToken: Cancel)).Status;

    [CruxService("galumph2_3")]
    private async Task BeatAsync(CancellationToken quit, ChannelWriter<Heartbeat[]> alive, IServiceNetwork network)
    {
        await using var point = await network.ServeAsync(new OwnService(), quit);
        await foreach (var status in _statuses.Reader.ReadAllAsync(quit))
            await alive.WriteAsync(
                [
                    new Heartbeat
                    {
                        Instance = InstanceName.Parse("galumph2_3"),
                        Status = status,
                        ValidFor = TimeSpan.FromMinutes(5),
                    },
                ],
                quit
            );
    }
}
