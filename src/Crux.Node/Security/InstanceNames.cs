using Crux.Linux;
using Crux.Node.Systems;
using Crux.Services;
using Grpc.Core;

namespace Crux.Node.Security;

/// <summary>Holds an instance to its own name, whatever the identities file says. <paramref name="others"/> decides for every other caller.</summary>
internal sealed class InstanceNames(InstanceUsers instances, ILocalNames others) : ILocalNames
{
    public string? FindProblem(ServerCallContext context, string name) =>
        context.GetHttpContext().Features.Get<PeerProcess>() is { } process
        && ReservedUsers.IsInstance(process.User)
        && !name.StartsWith(ILocalNames.ReservedPrefix, StringComparison.Ordinal)
            ? instances.FindProblem(process.User, name)
            : others.FindProblem(context, name);

    public string? FindServingProblem(ServerCallContext context, string name) =>
        context.GetHttpContext().Features.Get<PeerProcess>() is { } process && instances.IsOneOff(process.User)
            ? $"A one-off command gets no calls, so it can't serve as '{name}'. Use 'crux scale' for another instance."
            : FindProblem(context, name);
}
