using System.Collections.Frozen;
using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Crux.Client.Hosting;

/// <summary>
/// What requests mean to rules. Routes take any case, and a slash at the end, and a method may have further ones for JSON; rules know one path of
/// each, and must not be evaded by another. Thread-safe.
/// </summary>
/// <param name="endpoints">The application's, complete before the first request comes.</param>
/// <param name="placeOf">The place of a service that is registered among those of the process.</param>
internal sealed class CalledMethods(EndpointDataSource endpoints, Func<InstanceName, int> placeOf)
{
    private readonly Lazy<FrozenDictionary<string, CalledMethod>> _known = new(() => Read(endpoints, placeOf));

    /// <summary>What belongs to no service that is registered counts as a call of the first one.</summary>
    /// <param name="context">Routed among the services that are registered; the application's own routes come later.</param>
    public CalledMethod Find(HttpContext context)
    {
        var (endpoint, path) = (context.GetEndpoint(), context.Request.Path.Value ?? "");
        if (endpoint?.Metadata.GetMetadata<GrpcMethodMetadata>() is { } routed)
            return _known.Value.GetValueOrDefault(routed.Method.FullName, new(routed.Method.FullName, Target: 0));
        // Only POST calls a method: with another verb its path is free for the application's routes.
        if (_known.Value.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(path.AsSpan().TrimEnd('/'), out var known))
            return known with { IsPage = !HttpMethods.IsPost(context.Request.Method) };
        // A method that a service of ours doesn't have yet: who may call it is to hear that.
        return endpoint is RouteEndpoint { RoutePattern.PathSegments: [{ Parts: [{ IsLiteral: true }] }, ..] }
            ? new(path, endpoint.Metadata.GetMetadata<InstanceName>() is { } instance ? placeOf(instance) : 0)
            : new(path, Target: 0, IsPage: true);
    }

    private static FrozenDictionary<string, CalledMethod> Read(EndpointDataSource endpoints, Func<InstanceName, int> placeOf)
    {
        var known = new Dictionary<string, CalledMethod>(StringComparer.OrdinalIgnoreCase);
        foreach (var endpoint in endpoints.Endpoints)
        {
            if (endpoint.Metadata.GetMetadata<GrpcMethodMetadata>() is not { Method.FullName: var path })
                continue;
            // The application may map a service itself that it also registers.
            if (endpoint.Metadata.GetMetadata<InstanceName>() is { } registered)
                known[path] = new(path, placeOf(registered));
            else
                known.TryAdd(path, new(path, Target: 0));
        }
        return known.ToFrozenDictionary(StringComparer.OrdinalIgnoreCase);
    }
}
