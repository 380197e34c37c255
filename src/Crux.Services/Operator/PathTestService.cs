using Crux.Protos;
using Grpc.Core;

namespace Crux.Services.Operator;

/// <summary>Answers another node's <see cref="CallProbe"/>.</summary>
internal sealed class PathTestService : PathTest.PathTestBase
{
    /// <summary>A longer request is refused.</summary>
    public const int MaxMessageBytes = 64 << 10;

    public override Task<PathPadding> Echo(PathPadding request, ServerCallContext context) => Task.FromResult(request);
}
