using Grpc.Core;

namespace Crux.Store;

/// <summary>A failed call to group info. It is an <see cref="RpcException"/> so that its message reaches the operator through any gRPC method.</summary>
public sealed class GroupInfoException(InfoFault fault, string message) : RpcException(new Status(StatusCode.FailedPrecondition, message), message)
{
    /// <summary>The kind of failure.</summary>
    public InfoFault Fault { get; } = fault;
}
