using System.Net.Sockets;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Node.Systems;
using Crux.Protos;
using Google.Protobuf;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Crux.Node.Tests.Systems;

/// <summary>Real nodes in this process, each on its own loopback address, running the given systems. Nodes are numbered from 1 to 14.</summary>
internal sealed class SystemsFlock : IAsyncDisposable
{
    public const string FlockId = "tests/mill";

    private const int PrefixLength = 28;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(50);
    private static int s_flocks;

    private readonly IReadOnlyList<SystemEntry> _systems;
    private readonly SortedDictionary<int, CruxNode> _nodes = [];
    private readonly List<GrpcChannel> _channels = [];

    // One block for each process and flock, so that tests that run at the same time don't meet.
    private readonly AddressRange _range = new(
        0x7FC0_0000u
            | ((uint)Environment.ProcessId % 1000 << 12)
            | ((uint)Interlocked.Increment(ref s_flocks) % 256 << 4),
        PrefixLength
    );

    public SystemsFlock(params IReadOnlyList<SystemEntry> systems)
    {
        _systems = systems;
        Key.Write(KeyPath);
        FlockFile.Create(Key.PublicKey).Write(Path.Combine(Folder, "mill.flock"));
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("crux-").FullName;

    /// <summary>The root operator's key.</summary>
    public OperatorKey Key { get; } = OperatorKey.Create();

    public string KeyPath => Path.Combine(Folder, "mill.operator");

    public ILoggerFactory Loggers { get; init; } = NullLoggerFactory.Instance;

    /// <summary>Changes a node's options before it starts.</summary>
    public Action<int, CruxNodeOptions> Configure { get; init; } = (_, _) => { };

    /// <summary>The nodes that run now.</summary>
    public IReadOnlyList<CruxNode> Nodes => [.. _nodes.Values];

    public CruxNode this[int number] => _nodes[number];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public int NumberOf(NodeId id) => _nodes.Single(pair => pair.Value.Id == id).Key;

    /// <summary>Starts nodes 1 to <paramref name="count"/>, and waits until they have an elected leader.</summary>
    public async Task StartAsync(int count)
    {
        await Task.WhenAll(Enumerable.Range(1, count).Select(StartNodeAsync));
        await WhenWholeAsync();
    }

    /// <summary>Starts a node, or starts it again with the files that it had.</summary>
    public async Task<CruxNode> StartNodeAsync(int number)
    {
        var options = new CruxNodeOptions
        {
            Flock = "mill",
            Bloc = "tests",
            FlockFile = Path.Combine(Folder, "mill.flock"),
            Address = _range.At((uint)number, CruxNodeOptions.DefaultPort).ToIPAddress().ToString(),
            Ranges = [_range.ToString()],
            Name = $"n{number}",
            StateDirectory = Path.Combine(Folder, $"n{number}"),
            Socket = Path.Combine(Folder, $"run{number}", "reeve.sock"),
        };
        Configure(number, options);
        var node = _nodes[number] = new CruxNode(options, _systems, Loggers);
        await node.StartAsync(Cancel);
        return node;
    }

    /// <summary>Stops a node as a crash would.</summary>
    public Task CrashAsync(int number) => _nodes.Remove(number, out var node) ? node.AbortAsync() : Task.CompletedTask;

    /// <summary>Waits until the running nodes see exactly each other and follow one elected leader.</summary>
    public Task WhenWholeAsync() =>
        UntilAsync(
            () =>
                Task.FromResult(
                    Nodes.Select(node => node.View.Current).ToList() is var views
                        && views.All(view =>
                            view is { IsSettled: true, Grade: LeaderGrade.Fenced }
                            && view.Members.Length == views.Count
                            && view.Leader == views[0].Leader
                            && views.Any(it => it.Self == view.Leader)
                        )
                ),
            "one flock with an elected leader"
        );

    /// <summary>Seals the flock, and waits until every node knows.</summary>
    public async Task SealAsync()
    {
        var clients = Nodes.Select(node => new Operator.OperatorClient(Connect(node))).ToList();
        var authority = await clients[0].GetAuthorityAsync(new GetAuthorityRequest(), cancellationToken: Cancel);
        var order = Key.Sign(
            OrderKind.Seal,
            authority,
            new SealTerms((uint)clients.Count, clients.Count == 1).ToPayload()
        );
        await clients[0]
            .PlaceOrderAsync(
                new PlaceOrderRequest { Order = ByteString.CopyFrom(order.Raw.Span) },
                cancellationToken: Cancel
            );
        foreach (var client in clients)
            await UntilAsync(
                async () =>
                    !(await client.GetSealingAsync(new GetSealingRequest(), cancellationToken: Cancel)).Uuid.IsEmpty,
                "the flock to be sealed"
            );
    }

    /// <summary>A channel to a node's Unix socket.</summary>
    public GrpcChannel Connect(CruxNode node)
    {
        var handler = new SocketsHttpHandler
        {
            ConnectCallback = async (_, cancellation) =>
            {
                var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(node.SocketPath), cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        var channel = GrpcChannel.ForAddress(
            "http://localhost",
            new GrpcChannelOptions { HttpHandler = handler, DisposeHttpClient = true }
        );
        _channels.Add(channel);
        return channel;
    }

    public async ValueTask DisposeAsync()
    {
        _channels.ForEach(channel => channel.Dispose());
        await Task.WhenAll(Nodes.Select(node => node.AbortAsync()));
        Key.Dispose();
        while (Directory.Exists(Folder))
        {
            try
            {
                Directory.Delete(Folder, recursive: true);
            }
            catch (DirectoryNotFoundException)
            {
                // An rm that a killed launcher started may still be emptying its trash.
            }
        }
    }

    private static async Task UntilAsync(Func<Task<bool>> holds, string what)
    {
        using var timer = new PeriodicTimer(PollPeriod);
        for (var waited = TimeSpan.Zero; !await holds(); waited += PollPeriod)
        {
            if (waited > Limit)
                throw new TimeoutException($"Waited {Limit.TotalSeconds} s for {what}.");
            await timer.WaitForNextTickAsync(Cancel);
        }
    }
}
