using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Gateway;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Google.Protobuf;

namespace Crux.Ingress.Tests.Forwarding;

/// <summary>A real gateway in this process, on a loopback address of its own. The test plays its daemon and its launcher.</summary>
internal sealed class TestNode : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly TaskCompletionSource<OpenListeners> _listening = new();
    private readonly Snapshot _snapshot = new() { Revision = 1, HasGateway = true };
    private readonly List<Acceptor> _acceptors = [];
    private readonly CancellationTokenSource _daemon = new();
    private CancellationTokenSource _process = new();
    private Task _running = Task.CompletedTask;

    public TestNode(string id)
    {
        Id = id;
        Pin = TunnelKey.Prepare(Folder, renew: false);
    }

    public string Id { get; }

    public IPAddress Address { get; } = new([127, (byte)Random.Shared.Next(1, 255), (byte)Random.Shared.Next(256), 1]);

    public GatewayFolder Folder { get; } = new(Directory.CreateTempSubdirectory("crux-gateway").FullName);

    public ByteString Pin { get; }

    public ConcurrentQueue<IngressReport> Reports { get; } = [];

    /// <summary>Registers a server of this process as an instance of the node.</summary>
    public RouteEntry Add(string instance, int port)
    {
        var state = new InstanceState
        {
            Phase = InstancePhase.Starting,
            Pid = Environment.ProcessId,
            User = Libc.EffectiveUser(),
            Runs = _snapshot.Instances.Count,
            Ports = { ["http"] = port },
        };
        var spec = new InstanceSpec
        {
            Id = instance,
            Instance = $"{instance}_1",
            Ports = { new PortSpec { Name = "http" } },
        };
        _snapshot.Instances.Add(new InstanceView { Spec = spec, State = state });
        return new()
        {
            Node = Id,
            NodeName = Id,
            Id = RegistryId.EntryOf(state),
            Instance = $"{instance}_1",
            PlacedId = instance,
        };
    }

    /// <param name="peer">The answer to each request for an introduction.</param>
    public Task<OpenListeners> StartAsync(GatewayState state, TunnelPeer? peer)
    {
        state.Node = Id;
        state.Address = $"{Address}:23123";
        Serve(Wire.SocketName, PlayLauncherAsync);
        Serve(GatewayFolder.NodeSocket, stream => PlayDaemonAsync(stream, state, peer));
        _running = IngressGateway.RunAsync(Folder.Root, Folder.Root, _process.Token);
        return _listening.Task.WaitAsync(TestSite.Limit);
    }

    /// <summary>Ends the daemon, then the gateway, and starts another gateway.</summary>
    public async Task ReplaceWithoutDaemonAsync()
    {
        _acceptors[^1].Dispose();
        await _daemon.CancelAsync();
        await StopAsync();
        _process = new();
        _running = IngressGateway.RunAsync(Folder.Root, Folder.Root, _process.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await _end.CancelAsync();
        await _daemon.CancelAsync();
        _acceptors.ForEach(acceptor => acceptor.Dispose());
        _end.Dispose();
        _daemon.Dispose();
        Directory.Delete(Folder.Root, recursive: true);
    }

    private async Task StopAsync()
    {
        await _process.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _process.Dispose();
    }

    private void Serve(string name, Func<NetworkStream, Task> serve)
    {
        _acceptors.Add(new(Folder.Listen(name)));
        _ = _acceptors[^1]
            .RunAsync(
                int.MaxValue,
                async socket =>
                {
                    await using var stream = new NetworkStream(socket, ownsSocket: true);
                    await serve(stream);
                },
                _end.Token
            );
    }

    private async Task PlayLauncherAsync(NetworkStream stream)
    {
        var request = await Wire.ReadAsync(Request.Parser, stream, Wire.MaxRequestBytes, _end.Token);
        if (request.Watch)
            await stream.WriteAsync(Wire.Frame(new Reply { Snapshot = _snapshot }));
        if (request.Sockets is { } call)
        {
            using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
            {
                NoDelay = true,
            };
            listener.Bind(IPEndPoint.Parse(call.Listen));
            listener.Listen();
            await stream.WriteAsync(Wire.Frame(new Reply { Descriptors = true }));
            Descriptors.Send(stream.Socket, [listener.SafeHandle]);
        }
        await stream.CopyToAsync(Stream.Null, _end.Token);
    }

    private async Task PlayDaemonAsync(NetworkStream stream, GatewayState state, TunnelPeer? peer)
    {
        await stream.WriteAsync(Wire.Frame(new ToGateway { Version = GatewayFolder.Version, State = state }));
        while (true)
        {
            var report = await Wire.ReadAsync(
                GatewayReport.Parser,
                stream,
                GatewayFolder.MaxMessageBytes,
                _daemon.Token
            );
            Reports.Enqueue(IngressReport.Parser.ParseFrom(report.Ingress));
            if (report.Introduce.Count > 0)
                await stream.WriteAsync(Wire.Frame(new ToGateway { Version = GatewayFolder.Version, Peer = peer }));
            if (report.Listening is { } listening)
                _listening.TrySetResult(listening);
        }
    }
}
