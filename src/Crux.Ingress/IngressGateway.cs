using Crux.Gateway;
using Crux.Ingress.Serving;

namespace Crux.Ingress;

/// <summary>The process <c>fulcrum gateway</c>, with its HTTP side.</summary>
public static class IngressGateway
{
    /// <summary>Runs a gateway. It returns when it has been replaced or is no longer wanted, and its last connection has ended.</summary>
    /// <param name="folder">The folder that the node has prepared for it.</param>
    /// <exception cref="IOException">The folder can't be used, or the running gateway does not hand over.</exception>
    public static Task RunAsync(string launcherFolder, string folder, CancellationToken stopping) =>
        GatewayHost.RunAsync(
            launcherFolder,
            folder,
            (node, dialer, own, retiring) => IngressServer.StartAsync(node, dialer, own, launcherFolder, retiring),
            stopping
        );
}
