using Crux.Protos;
using Grpc.Core;

namespace Crux.Node.Tests.Users;

/// <summary>Answers every beat.</summary>
internal sealed class StubHeartbeater : Heartbeater.HeartbeaterBase
{
    public override async Task Beat(IAsyncStreamReader<BeatRequest> requestStream, IServerStreamWriter<BeatReply> responseStream, ServerCallContext context)
    {
        while (await requestStream.MoveNext())
            await responseStream.WriteAsync(new BeatReply());
    }
}
