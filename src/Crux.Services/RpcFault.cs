using Grpc.Core;

namespace Crux.Services;

/// <summary>How calls fail. Each message says what is wrong and, where the caller can do something, what.</summary>
internal static class RpcFault
{
    /// <summary>Of a message, which may repeat whatever the caller sent; the middle of a longer one is left out, for its end says what to do.</summary>
    public const int MaxLength = 1_024;

    /// <summary>The request can't be right, however often it is sent.</summary>
    public static RpcException Invalid(string message) => Fault(StatusCode.InvalidArgument, message);

    /// <summary>The caller is not one who may ask this.</summary>
    public static RpcException Denied(string message) => Fault(StatusCode.PermissionDenied, message);

    /// <summary>The request is right, and this is not the node or the moment for it.</summary>
    public static RpcException WrongPlace(string message) => Fault(StatusCode.FailedPrecondition, message);

    /// <summary>The request is right, and this node will take it in a moment.</summary>
    public static RpcException NotYet(string message) => Fault(StatusCode.Unavailable, message);

    /// <summary>A named limit is reached.</summary>
    public static RpcException Exhausted(string message) => Fault(StatusCode.ResourceExhausted, message);

    /// <summary>The node is going away.</summary>
    public static RpcException Stopping() => Fault(StatusCode.Unavailable, "This node is stopping.");

    /// <summary>Why a call to another node failed, in a sentence for the log. Of one that this side gave up gRPC says nothing, or only that.</summary>
    public static string Why(Exception failure) => failure switch
    {
        RpcException { StatusCode: StatusCode.Cancelled or StatusCode.DeadlineExceeded } or OperationCanceledException => "It did not answer in time.",
        RpcException rpc => rpc.Status.Detail,
        _ => failure.Message,
    };

    private static RpcException Fault(StatusCode code, string message) =>
        new(new Status(code, message.Length <= MaxLength ? message : $"{message[..(MaxLength / 2)]}...{message[^((MaxLength / 2) - 3)..]}"));
}
