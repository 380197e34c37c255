using Crux.Ingress;
using Crux.Operations.Services;
using Grpc.Core;

namespace Crux.Operations.Ingress;

/// <summary>Reads the routes, the nodes that serve them, and their troubles.</summary>
public static class IngressRoutes
{
    public static IngressDesk.IngressDeskClient CallsOf(PlacementClient client) => new(client.Node.Invoker);

    /// <summary>The shared addresses, with the nodes that hold them and those that could.</summary>
    public static async Task<IEnumerable<SharedAddress>> ListAddressesAsync(
        PlacementClient client,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var overview = await CallsOf(client)
                .GetStateAsync(new() { OnlyTroubles = true }, client.Options(cancellationToken));
            return overview.Addresses;
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.Unimplemented)
        {
            // The node runs without an ingress.
            return [];
        }
    }

    public static async Task<Outcome<IngressOverview>> ShowAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var overview = await CallsOf(client).GetStateAsync(new(), client.Options(cancellationToken));
        if (overview is { Unavailable.Length: > 0, Nodes.Count: 0 })
            throw new Failure(ExitCode.Refused, overview.Unavailable);
        Warn(session, overview);
        return overview;
    }

    /// <summary>For <c>crux why</c>: a service's routes and their troubles. Null if it has none, or the node has no ingress.</summary>
    public static async Task<IngressOverview?> FindAsync(
        PlacementClient client,
        string service,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var calls = new IngressDesk.IngressDeskClient(client.Node.Invoker);
            var overview = await calls.GetStateAsync(new() { Service = service }, client.Options(cancellationToken));
            return overview.Routes.Count > 0 || overview.Troubles.Any(trouble => trouble.Code == "ingress-missing")
                ? overview
                : null;
        }
        catch (RpcException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    public static void Warn(Session session, IngressOverview? overview)
    {
        session.Warn(overview?.Unavailable ?? "");
        foreach (var trouble in overview?.Troubles ?? [])
            session.Warn($"{trouble.Text} {trouble.Advice}".TrimEnd());
    }
}
