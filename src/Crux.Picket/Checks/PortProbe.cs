using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;

namespace Crux.Picket.Checks;

/// <summary>Runs one TCP, HTTP or gRPC check against a port of this machine.</summary>
internal static class PortProbe
{
    public const string Refused = "connection refused";

    /// <summary>Returns why the check failed, or null.</summary>
    public static async Task<string?> RunAsync(
        CheckSpec check,
        Func<CancellationToken, Task<Socket>> connect,
        CancellationToken cancellationToken
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(CheckTimes.Timeout(check));
        try
        {
            using var socket = await connect(limit.Token);
            return check.Kind switch
            {
                CheckKind.Http => await GetAsync(socket, check.Path, limit.Token),
                CheckKind.Grpc => await AskHealthAsync(socket, limit.Token),
                _ => null,
            };
        }
        catch (Exception problem)
            when (problem
                    is SocketException
                        or HttpRequestException
                        or IOException
                        or RpcException
                        or OperationCanceledException
                        or UriFormatException
            )
        {
            cancellationToken.ThrowIfCancellationRequested();
            return problem switch
            {
                _ when limit.IsCancellationRequested =>
                    $"no answer within {CheckTimes.Timeout(check).TotalSeconds:0.#} s",
                SocketException { SocketErrorCode: SocketError.ConnectionRefused } => Refused,
                RpcException failed => $"gRPC status {failed.StatusCode}",
                HttpRequestException failed => $"no valid HTTP response ({failed.HttpRequestError})",
                _ => problem.Message,
            };
        }
    }

    private static async Task<string?> GetAsync(Socket socket, string path, CancellationToken cancellationToken)
    {
        using var client = new HttpMessageInvoker(Over(socket));
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{socket.RemoteEndPoint}{path}")
        {
            Headers = { ConnectionClose = true },
        };
        using var response = await client.SendAsync(request, cancellationToken);
        var status = (int)response.StatusCode;
        // Closing with unread data resets the connection, and many servers log that as an error.
        await response
            .Content.LoadIntoBufferAsync(Wire.ChunkBytes, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return status is >= 200 and < 400 ? null : $"status {status}";
    }

    private static async Task<string?> AskHealthAsync(Socket socket, CancellationToken cancellationToken)
    {
        using var handler = Over(socket);
        // As a client, so that the channel does not open connections of its own.
        using var client = new HttpClient(handler);
        using var channel = GrpcChannel.ForAddress(
            $"http://{socket.RemoteEndPoint}",
            new GrpcChannelOptions { HttpClient = client }
        );
        var reply = await new Health.HealthClient(channel).CheckAsync(
            new HealthCheckRequest(),
            cancellationToken: cancellationToken
        );
        return reply.Status == HealthCheckResponse.Types.ServingStatus.Serving ? null : $"health status {reply.Status}";
    }

    private static SocketsHttpHandler Over(Socket socket) =>
        new()
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ConnectCallback = (_, _) => ValueTask.FromResult<Stream>(new NetworkStream(socket, ownsSocket: true)),
        };
}
