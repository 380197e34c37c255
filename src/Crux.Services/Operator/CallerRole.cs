using Crux.Machines.Flock.Authority;
using Grpc.Core;

namespace Crux.Services.Operator;

/// <summary>A feature of an operator's call to a node's local server: the caller's role in the flock.</summary>
public sealed record CallerRole(OperatorRole Role)
{
    /// <summary>The header with the id of the key for which a server makes a call. It needs no proof, because it can only lower the role.</summary>
    public const string KeyHeader = "crux-for-key";

    /// <summary>Whether the caller could run commands in instances, and so may read those of others. Their arguments can hold secrets.</summary>
    public static bool MayOperate(ServerCallContext context) =>
        context.GetHttpContext().Features.Get<CallerRole>() is { Role: >= OperatorRole.Operate };
}
