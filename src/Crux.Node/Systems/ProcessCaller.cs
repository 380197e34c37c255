using Crux.Linux;
using Crux.Node.Security;
using Grpc.Core;

namespace Crux.Node.Systems;

/// <summary>Identifies the caller of a service for local processes.</summary>
public static class ProcessCaller
{
    /// <summary>Whether it runs as an instance, as root or as the daemon's user, and is not merely in the socket's group.</summary>
    public static bool IsInstanceOrOwner(ServerCallContext context) =>
        context.GetHttpContext().Features.Get<PeerProcess>() is { User: var user }
        && (ReservedUsers.IsInstance(user) || SecretFile.Trusts(user, Posix.EffectiveUser));
}
