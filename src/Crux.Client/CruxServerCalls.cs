using Crux.Client.Hosting;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Crux.Client;

/// <summary>What a handler can ask about the service that runs it.</summary>
public static class CruxServerCalls
{
    /// <summary>
    /// A token that is cancelled when the service begins to stop. A stream then has <c>Crux:StreamGrace</c> to finish. After that,
    /// <see cref="ServerCallContext.CancellationToken"/> is cancelled and the stream ends with UNAVAILABLE.
    /// </summary>
    public static CancellationToken GetStoppingToken(this ServerCallContext context) =>
        context.GetHttpContext().RequestServices.GetService<ServingState>()?.Stopping ?? CancellationToken.None;
}
