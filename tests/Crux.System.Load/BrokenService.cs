using Crux.Protos.Samples;
using Grpc.Core;

namespace Crux.System.Load;

/// <summary>Healthy by its heartbeat, and useless to its callers.</summary>
internal sealed class BrokenService : Galumph.GalumphBase
{
    public override Task<TableReply> Table(TableRequest request, ServerCallContext context)
    {
        Console.WriteLine("the table is missing");
        throw new RpcException(new Status(StatusCode.Internal, "broken build"));
    }
}
