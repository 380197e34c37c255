using System.Threading.Channels;
using Crux.Protos.Samples;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Crux.Client.Tests.Hosting;

public sealed class MessageSizeTests
{
    private const int LimitBytes = 40_000_000;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_channel_and_the_static_form_take_large_messages_by_setting_or_by_gRPC_s_options(bool isSetting)
    {
        await using var node = await LocalNode.StartNewAsync();
        using var quit = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        string[] args = [$"--Crux:Socket={node.Socket}", "--Crux:DrainQuiet=0", "--Crux:Bind=127.0.0.1:0"];
        var running = isSetting
            ? CruxHost.RunAsync(
                PlainAsync,
                [.. args, $"--Crux:MaxMessageBytes={LimitBytes}"],
                NullLoggerFactory.Instance,
                quit.Token
            )
            : CruxHost.RunAsync(ConfiguredAsync, args, NullLoggerFactory.Instance, quit.Token);
        await using var channel = isSetting
            ? CruxChannel.For("galumph2", options =>
                (options.Socket, options.MaxMessageBytes) = (node.Socket, LimitBytes)
            )
            : CruxChannel.For(
                "galumph2",
                options => options.Socket = node.Socket,
                grpc => grpc.MaxReceiveMessageSize = LimitBytes
            );

        await EchoAsync(new Galumph.GalumphClient(channel), 10_000_000);

        await quit.CancelAsync();
        await running;
    }

    [Fact]
    public async Task The_setting_holds_in_an_application_and_beyond_Kestrel_s_limit_and_the_default_stays()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3", options =>
            options.MaxMessageBytes = LimitBytes
        );
        var services = new ServiceCollection();
        services.AddCruxClient<Galumph.GalumphClient>("galumph2", options =>
            (options.Socket, options.MaxMessageBytes) = (node.Socket, LimitBytes)
        );
        await using var provider = services.BuildServiceProvider();
        await using var usual = CruxChannel.For("galumph2", options => options.Socket = node.Socket);

        await EchoAsync(provider.GetRequiredService<Galumph.GalumphClient>(), 31_000_000);

        var failure = await Assert.ThrowsAsync<RpcException>(() =>
            new Galumph.GalumphClient(usual).TableAsync(new TableRequest(), cancellationToken: Cancel).ResponseAsync
        );
        Assert.Equal(StatusCode.ResourceExhausted, failure.StatusCode);
    }

    [Fact]
    public void A_channel_refuses_another_handler()
    {
        using var handler = new SocketsHttpHandler();

        Assert.Throws<ArgumentException>(() => CruxChannel.For("galumph2", null, grpc => grpc.HttpHandler = handler));
    }

    private static async Task EchoAsync(Galumph.GalumphClient client, int bytes)
    {
        await client.RegisterAsync(new GalumphInstance { Name = new string('x', bytes) }, cancellationToken: Cancel);
        Assert.Equal(
            bytes,
            (await client.TableAsync(new TableRequest(), cancellationToken: Cancel)).Names.Single().Length
        );
    }

    [CruxService("galumph2_3")]
    private static async Task PlainAsync(
        CancellationToken quit,
        ChannelWriter<Heartbeat[]> alive,
        IServiceNetwork network
    ) =>
        await KeepAsync(
            await network.ServeAsync(new GalumphService(new Names(), new ServedBy("plain")), quit),
            alive,
            quit
        );

    [CruxService("galumph2_3")]
    private static async Task ConfiguredAsync(
        CancellationToken quit,
        ChannelWriter<Heartbeat[]> alive,
        IServiceNetwork network
    ) =>
        await KeepAsync(
            await network.ServeAsync(
                new GalumphService(new Names(), new ServedBy("configured")),
                builder => builder.Services.AddGrpc(grpc => grpc.MaxReceiveMessageSize = LimitBytes),
                quit
            ),
            alive,
            quit
        );

    private static async Task KeepAsync(IServicePoint point, ChannelWriter<Heartbeat[]> alive, CancellationToken quit)
    {
        await alive.WriteAsync(
            [new Heartbeat { Instance = InstanceName.Parse("galumph2_3"), ValidFor = TimeSpan.FromMinutes(5) }],
            quit
        );
        await Task.Delay(Timeout.InfiniteTimeSpan, quit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await point.DisposeAsync();
    }
}
