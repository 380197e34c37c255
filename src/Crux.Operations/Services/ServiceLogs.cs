using Crux.Placement;

namespace Crux.Operations.Services;

/// <summary>The output of the instances of a service or a list, wherever they run.</summary>
public static class ServiceLogs
{
    public static async Task<int> ReadAsync(
        Session session,
        LogRequest request,
        Action<ServiceLine> tell,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var name = InstanceName.TryParse(request.Service, out var instance, out _) ? instance.Api : request.Service;
        await NodeNames.DemandUnambiguousAsync(client.Node, [request.Node], cancellationToken);
        await foreach (
            var lines in MergedLogs.ReadAsync(client.Calls, request, session.Caller.LogWarning, cancellationToken)
        )
            lines.ForEach(line => tell(new(line.Service.Length > 0 ? Shorten(line.Service) : name, line)));
        return ExitCode.Ok;

        string Shorten(string service) => client.Node.Horde.Length > 0 ? HordeNames.LocalOf(service) : service;
    }
}
