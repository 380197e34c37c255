using Crux.Services;
using Crux.Services.Hordes;
using Grpc.Core;

namespace Crux.Node.Security;

/// <summary>Lets a local user take a name in a horde only if the identity map says so. <paramref name="map"/> decides all other names.</summary>
internal sealed class HordeClaims(LocalNames map, Func<IHordeAccess?> hordes) : ILocalNames
{
    public string? FindProblem(ServerCallContext context, string name)
    {
        var features = context.GetHttpContext().Features;
        return map.FindProblem(context, name)
            ?? (
                features.Get<OperatorSession>() is null && features.Get<PeerProcess>() is { } process
                    ? FindProblem(process.User, process.FindCgroup, name)
                    : null
            );
    }

    /// <summary>For a name that the map allows.</summary>
    public string? FindProblem(uint user, Func<(string? Path, string Problem)> findCgroup, string name)
    {
        if (
            HordeNames.HordeOf(name) is not { Length: > 0 } horde
            || hordes() is not { } known
            || map.Names(user, findCgroup, name)
        )
            return null;
        // A name of release 0.1.0 may have two dashes. This waits only until the node has first read its hordes.
        return known.ExistsAsync(horde, CancellationToken.None).GetAwaiter().GetResult() switch
        {
            false => null,
            true => $"User {user} may not join the horde '{horde}' on this machine. Run the process as root, "
                + $"or add the line '{user} {name}' to {map.Path}. Once that file exists, every other user needs a line too.",
            null => $"'{name}' may belong to a horde, and this node can't read its hordes now. See 'crux info status'.",
        };
    }
}
