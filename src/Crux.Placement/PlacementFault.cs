using Crux.Scheduling.Changes;
using Grpc.Core;

namespace Crux.Placement;

/// <summary>The errors of this project's gRPC methods. <c>crux</c> shows their message as it is.</summary>
internal static class PlacementFault
{
    /// <summary>A refusal of what the change would do, for which <c>crux</c> exits with 1.</summary>
    public static RpcException WouldStop(string message) =>
        new(new Status(StatusCode.FailedPrecondition, message), new Metadata { { StopText.Trailer, "1" } });
}
