using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Crux.Client.Connect;
using Crux.Listening;
using Crux.Node.Tests.Flock;
using Crux.Testing.Network;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Crux.Client.Tests.Hosting;

/// <summary>A service whose process has no descriptor to spare.</summary>
public sealed class FullPortTests : IAsyncLifetime
{
    private readonly LocalNode _node = new();
    private readonly CollectedLogs _logs = new();
    private readonly LoopbackBlock _block = LoopbackBlock.Claim();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await _node.StartAsync();
        Surroundings.PutUp(_node.Socket, Surroundings.Real with { Places = new ConnectionPlaces(0) });
    }

    [Fact]
    public async Task Callers_wait_at_the_flocks_port_and_not_at_the_applications_own()
    {
        var own = _block.HostOf(1).WithPort(7001);
        await using var service = await TestService.StartAsync(
            _node.Socket,
            "galumph2_3",
            extend: builder =>
            {
                builder.Services.AddSingleton<ILoggerFactory>(_logs);
                builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(own.ToEndPoint()));
            },
            map: app => app.MapGet("/", () => "well"));

        await WaitsAsync(service.Address.ToEndPoint());

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.Equal("well", await http.GetStringAsync(new Uri($"http://{own}/"), Cancel));
    }

    [Fact]
    public async Task Callers_wait_at_a_point_that_a_service_runs_itself()
    {
        using var quit = new CancellationTokenSource();
        var served = new TaskCompletionSource<NetAddress>();
        var running = CruxHost.RunAsync(Galumph2_3, [$"--Crux:Socket={_node.Socket}", "--Crux:DrainQuiet=0", "--Crux:Bind=127.0.0.1:0"], _logs, quit.Token);

        await WaitsAsync((await served.Task.WaitAsync(Eventually.Patience, Cancel)).ToEndPoint());

        await quit.CancelAsync();
        await running;

        [CruxService("galumph2_3")]
        async Task Galumph2_3(CancellationToken stop, ChannelWriter<Heartbeat[]> beats, IServiceNetwork network)
        {
            await using var point = await network.ServeAsync(new GalumphService(new Names(), new ServedBy("galumph2_3")), stop);
            served.SetResult(point.Address);
            await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public async ValueTask DisposeAsync()
    {
        Surroundings.TakeDown(_node.Socket);
        await _node.DisposeAsync();
        _block.Dispose();
        _logs.Dispose();
    }

    private async Task WaitsAsync(IPEndPoint port)
    {
        using var caller = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await caller.ConnectAsync(port, Cancel);
        await Eventually.True(() => _logs.Lines.Any(line => line.StartsWith($"Warning 5201 New connections to {port} wait", StringComparison.Ordinal)), "the port says that it is full");
    }
}
