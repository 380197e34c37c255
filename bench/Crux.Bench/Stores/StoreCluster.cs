using System.Net.Sockets;
using Crux.System.Tests.Lab;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Crux.Bench.Stores;

/// <summary>Three processes of a replicated store, each called over its Unix socket.</summary>
internal abstract class StoreCluster(IEnumerable<string> sockets) : IDisposable
{
    public const int Size = 3;

    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    protected static readonly ByteString Value = ByteString.CopyFrom(new byte[200]);

    public LabProcess[] Processes { get; } = new LabProcess[Size];

    protected GrpcChannel[] Channels { get; } = [.. sockets.Select(Connect)];

    public void Start(int member) => Processes[member] = Launch(member);

    public async Task KillAsync(IReadOnlyList<int> members, CancellationToken cancellationToken)
    {
        foreach (var member in members)
            Processes[member].Signal(LabSignal.Kill);
        await Task.WhenAll(members.Select(member => Processes[member].WaitForExitAsync(Limit, cancellationToken)));
    }

    /// <summary>Waits until all members answer and agree on a leader.</summary>
    public async Task<int> WhenLedAsync(CancellationToken cancellationToken)
    {
        int? leader = null;
        await RetryAsync(async call => (leader = await FindLeaderAsync(call)) is not null, cancellationToken);
        return leader!.Value;
    }

    public abstract Task PutAsync(int member, string key, CallOptions call);

    public void Dispose() => Array.ForEach(Channels, channel => channel.Dispose());

    protected static Task RetryAsync(Func<CallOptions, Task<bool>> attempt, CancellationToken cancellationToken) =>
        Eventually.HoldsAsync(
            Limit,
            async () =>
            {
                try
                {
                    return await attempt(
                        new CallOptions(deadline: DateTime.UtcNow + Limit, cancellationToken: cancellationToken)
                    )
                        ? null
                        : "The members don't agree.";
                }
                catch (RpcException problem)
                {
                    return problem.Message;
                }
            },
            cancellationToken
        );

    protected abstract LabProcess Launch(int member);

    protected abstract Task<int?> FindLeaderAsync(CallOptions call);

    private static GrpcChannel Connect(string path) =>
        GrpcChannel.ForAddress(
            "http://localhost",
            new GrpcChannelOptions
            {
                DisposeHttpClient = true,
                HttpHandler = new SocketsHttpHandler
                {
                    UseProxy = false,
                    ConnectCallback = async (_, cancellation) =>
                    {
                        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                        await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
                        return new NetworkStream(socket, ownsSocket: true);
                    },
                },
            }
        );
}
