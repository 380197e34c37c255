using Crux.Contracts.Files;
using Grpc.Core;

namespace Crux.Pastiche;

/// <summary>Converts between failures and gRPC statuses.</summary>
internal static class PasticheFault
{
    /// <summary>Reads the checksum of a request.</summary>
    public static Checksum Parse(string text) =>
        Checksum.TryParse(text, out var sum, out var problem) ? sum : throw Invalid(problem);

    public static RpcException Invalid(string message) => new(new Status(StatusCode.InvalidArgument, message));

    public static RpcException Refused(string message) => new(new Status(StatusCode.FailedPrecondition, message));

    /// <summary>Whether a call to a peer failed. A channel is disposed when its node leaves the view.</summary>
    public static bool IsCallFailure(Exception problem) =>
        problem is RpcException or ObjectDisposedException or OperationCanceledException;

    public static bool IsOfDisk(Exception problem) => problem is IOException or UnauthorizedAccessException;

    /// <summary>Whether the peer itself gave a reason, so that trying again at once is of no use.</summary>
    public static bool IsAnswer(Exception problem) =>
        problem
            is RpcException { StatusCode: StatusCode.FailedPrecondition or StatusCode.NotFound or StatusCode.DataLoss };

    /// <summary>Why a call to a peer failed, as a sentence.</summary>
    public static string Explain(Exception problem) =>
        problem switch
        {
            RpcException answer when IsAnswer(answer) => answer.Status.Detail,
            RpcException { StatusCode: StatusCode.Unknown } => "It answered with an error; see its log.",
            _ => "It did not answer.",
        };
}
