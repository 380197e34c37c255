using System.Net.Sockets;
using System.Threading.Channels;
using Crux.Protos;
using Grpc.Core;
using Grpc.Net.Client;

namespace Crux.Picket.Tests.Lab;

/// <summary>Plugins that the tests run as instances.</summary>
internal static class TestPlugins
{
    /// <summary>Prints what the node's socket answers to a heartbeat under its own name and under another, and to an operator's call.</summary>
    [CruxService("job1_0")]
    public static async Task AskSocketAsync(
        CancellationToken quit,
        ChannelWriter<Heartbeat[]> alive,
        IServiceNetwork network
    )
    {
        using var handler = new SocketsHttpHandler
        {
            ConnectCallback = async (_, cancellation) =>
            {
                var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await socket.ConnectAsync(
                    new UnixDomainSocketEndPoint(Environment.GetEnvironmentVariable("CRUX__SOCKET")!),
                    cancellation
                );
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        using var channel = GrpcChannel.ForAddress(
            "http://localhost",
            new GrpcChannelOptions { HttpHandler = handler }
        );
        foreach (var name in new[] { "job1_0", "job1_1", "bank1_0" })
        {
            using var beats = new Heartbeater.HeartbeaterClient(channel).Beat(cancellationToken: quit);
            await beats.RequestStream.WriteAsync(new BeatRequest { Points = { new Point { Instance = name } } }, quit);
            await beats.ResponseStream.MoveNext(quit);
            var isForeign = beats.ResponseStream.Current.Refused.Any(refusal =>
                refusal.Contains("may not use the name", StringComparison.Ordinal)
            );
            Console.WriteLine($"{name}: {(isForeign ? "foreign" : "own")}");
        }
        try
        {
            await new Operator.OperatorClient(channel).GetStatusAsync(new GetStatusRequest(), cancellationToken: quit);
            Console.WriteLine("status: OK");
        }
        catch (RpcException refused)
        {
            Console.WriteLine($"status: {refused.StatusCode}");
        }
    }
}
