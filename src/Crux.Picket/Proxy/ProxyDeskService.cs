using Crux.Services.Hordes;
using Grpc.Core;

namespace Crux.Picket.Proxy;

/// <summary>Serves <c>crux connect</c>.</summary>
internal sealed class ProxyDeskService(Dialer dialer) : ProxyDesk.ProxyDeskBase
{
    /// <summary>The name by which the trust rules know these connections.</summary>
    private const string Caller = "crux-connect";

    public override async Task Connect(IAsyncStreamReader<ConnectionPart> requestStream, IServerStreamWriter<ConnectionPart> responseStream, ServerCallContext context)
    {
        if (!Selector.TryParse(await requestStream.MoveNext(context.CancellationToken) ? requestStream.Current.Name : "", out var service, out var invalid))
            throw new RpcException(new Status(StatusCode.InvalidArgument, invalid));
        try
        {
            var (end, entry) = await dialer.OpenAsync(CallerHorde.Qualify(context, Caller), service, context.CancellationToken);
            using var target = end;
            await responseStream.WriteAsync(new ConnectionPart { Name = $"{entry.Instance} on {entry.NodeName}" }, context.CancellationToken);
            await new CallEnd(requestStream, responseStream).JoinAsync(target, context.CancellationToken);
        }
        catch (Exception problem) when (problem is IOException or InvalidOperationException)
        {
            throw new RpcException(new Status(StatusCode.FailedPrecondition, problem.Message));
        }
    }
}
