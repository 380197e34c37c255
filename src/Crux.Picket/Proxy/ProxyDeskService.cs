using Crux.Contracts.Instances;
using Crux.Gateway;
using Crux.Launcher.Protocol;
using Crux.Node.Systems;
using Crux.Services.Hordes;
using Grpc.Core;

namespace Crux.Picket.Proxy;

/// <summary>Serves <c>crux connect</c>, through the node's gateway.</summary>
internal sealed class ProxyDeskService(NodeContext node, GatewayDriver gateway) : ProxyDesk.ProxyDeskBase
{
    /// <summary>The name by which the trust rules know these connections.</summary>
    private const string Caller = "crux-connect";

    public override async Task Connect(
        IAsyncStreamReader<ConnectionPart> requestStream,
        IServerStreamWriter<ConnectionPart> responseStream,
        ServerCallContext context
    )
    {
        var cancellationToken = context.CancellationToken;
        if (
            !Selector.TryParse(
                await requestStream.MoveNext(cancellationToken) ? requestStream.Current.Name : "",
                out var service,
                out var invalid
            )
        )
            throw new RpcException(new Status(StatusCode.InvalidArgument, invalid));
        var port = requestStream.Current.Port;
        if (port is < 0 or > ushort.MaxValue)
            throw new RpcException(new Status(StatusCode.InvalidArgument, $"{port} is no port. Use 1 to 65535."));
        try
        {
            var call = await PrepareAsync(CallerHorde.Qualify(context, Caller), service, cancellationToken);
            call.Port = port;
            await using var stream = await gateway.Folder.TryConnectAsync(
                GatewayFolder.GatewaySocket,
                cancellationToken
            ) ?? throw new IOException("The node's gateway is restarting. Try again.");
            await stream.WriteAsync(
                Wire.Frame(new LocalCall { Version = GatewayFolder.Version, Connect = call }),
                cancellationToken
            );
            var reply = await Wire.ReadAsync(
                ConnectReply.Parser,
                stream,
                GatewayFolder.MaxMessageBytes,
                cancellationToken
            );
            if (reply.Problem.Length > 0)
                throw new IOException(reply.Problem);
            await responseStream.WriteAsync(new ConnectionPart { Name = reply.Name, Port = port }, cancellationToken);
            using var target = new FramedEnd(new SocketEnd(stream.Socket));
            using var source = new CallEnd(requestStream, responseStream);
            await source.JoinAsync(target, cancellationToken);
        }
        catch (Exception problem) when (problem is IOException or InvalidOperationException or InstanceRefusedException)
        {
            throw new RpcException(new Status(StatusCode.FailedPrecondition, problem.Message));
        }
    }

    private async Task<ConnectCall> PrepareAsync(string caller, Selector service, CancellationToken cancellationToken)
    {
        var horde = HordeNames.HordeOf(caller);
        var answer = await new HordeQuery(node.Facts.Group, horde, service).FindAsync(node.Reeve, cancellationToken);
        // A mistyped name starts no gateway.
        if (answer.Ranked.Offered.IsEmpty)
            throw new IOException($"No instance of {service.Name} serves. See 'crux lookup {service.Name}'.");
        await gateway.DemandAsync(cancellationToken);
        return new() { Caller = caller, Route = Routes.Of(horde, service.ToString(), answer, node.Facts.Id) };
    }
}
