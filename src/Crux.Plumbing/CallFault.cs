using Grpc.Core;

namespace Crux.Plumbing;

/// <summary>The errors of calls between nodes, and from <c>crux</c>.</summary>
public static class CallFault
{
    /// <summary><c>crux</c> shows the message as it is.</summary>
    public static RpcException Refused(string message) => new(new Status(StatusCode.FailedPrecondition, message));

    /// <summary>Whether a call to another node failed in one of the ways that a network allows.</summary>
    public static bool IsOfNetwork(Exception problem) =>
        problem is RpcException or IOException or OperationCanceledException or InvalidOperationException;
}
