using Crux.Protos;
using Grpc.Core;

namespace Crux.Node.Tests.Users;

/// <summary>Tells of one event, and keeps the stream until its caller leaves.</summary>
internal sealed class StubOperator : Protos.Operator.OperatorBase
{
    public override async Task WatchEvents(WatchEventsRequest request, IServerStreamWriter<Event> responseStream, ServerCallContext context)
    {
        await responseStream.WriteAsync(new Event());
        await StubReeve.UntilLeftAsync(context);
    }
}
