using Crux.Client.Hosting;
using Microsoft.AspNetCore.Builder;

namespace Crux.Client;

/// <summary>Server options for a service that is one static method.</summary>
public static class CruxNetworkServing
{
    /// <summary>Serves as <see cref="IServiceNetwork.ServeAsync"/> does, with the usual options of gRPC and Kestrel.</summary>
    /// <param name="configure">Runs after Crux has set up the server: <c>builder => builder.Services.AddGrpc(grpc => ...)</c>.</param>
    /// <exception cref="ArgumentException">The network is not the one that <see cref="CruxHost"/> passes to the method.</exception>
    public static Task<IServicePoint> ServeAsync<TService>(
        this IServiceNetwork network,
        TService service,
        Action<WebApplicationBuilder> configure,
        CancellationToken cancellationToken
    )
        where TService : class =>
        network is ServiceNetwork own
            ? own.StartAsync(service, configure, cancellationToken)
            : throw new ArgumentException(
                "Server options need the network that CruxHost passes to the service.",
                nameof(network)
            );
}
