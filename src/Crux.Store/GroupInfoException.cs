using Grpc.Core;

namespace Crux.Store;

/// <summary>A failed call to group info. It is an <see cref="RpcException"/> so that its message reaches the operator through any gRPC method.</summary>
public sealed class GroupInfoException(InfoFault fault, string message)
    : RpcException(new Status(StatusCode.FailedPrecondition, message), message)
{
    /// <summary>The kind of failure.</summary>
    public InfoFault Fault { get; } = fault;

    internal static GroupInfoException Compacted(long after, long revision) =>
        new(
            InfoFault.Compacted,
            $"The store does not have the changes after revision {after}; it is at revision {revision}. Run 'crux info list', and watch from its revision."
        );

    internal static GroupInfoException Unanswered(bool isWrite, bool isUncertain, string problem) =>
        isWrite && isUncertain
            ? new(InfoFault.Indeterminate, $"The write was not confirmed, and may or may not have happened. {problem}")
            : new(InfoFault.Unavailable, isWrite ? $"Nothing was written. {problem}" : problem);
}
