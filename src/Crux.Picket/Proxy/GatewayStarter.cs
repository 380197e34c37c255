using Crux.Contracts.Instances;
using Crux.Gateway;
using Crux.Launcher.Protocol;
using Crux.Picket.Hosting;

namespace Crux.Picket.Proxy;

/// <summary>Has the launcher run a gateway of this daemon's build.</summary>
/// <remarks>Not thread-safe.</remarks>
/// <param name="isIngress">Whether the node serves routes now.</param>
internal sealed class GatewayStarter(PicketSystem picket, GatewayFolder folder, Func<bool> isIngress)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly GatewayCall _call = new()
    {
        Program = Path.Combine(AppContext.BaseDirectory, "fulcrum"),
        // An upgrade of the package keeps the path.
        Build = $"{Plumbing.RunningBuild.Version} {typeof(GatewayHost).Module.ModuleVersionId}",
        Folder = folder.Root,
        Pulses = true,
    };

    /// <summary>Keeps a gateway running until it is cancelled. One that the launcher has started then stays.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        picket.Link.Demand();
        for ((int, bool)? asked = null; ; await Task.Delay(Period, cancellationToken))
        {
            var now = (picket.Link.Losses, Ingress: isIngress());
            if ((asked != now || !picket.Last.HasGateway) && await TryStartAsync(now.Ingress, cancellationToken))
                asked = now;
        }
    }

    /// <summary>Lets the gateway exit with its last connection.</summary>
    public async Task RetireAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (!picket.Last.HasGateway)
                return;
            var reply = await picket.Link.AskAsync(new Request { Gateway = new() }, cancellationToken);
            await picket.Link.WhenAsync(reply.Revision, cancellationToken);
        }
        catch (InstanceRefusedException)
        {
            // The next snapshot still shows it, so this is called again.
        }
    }

    private async Task<bool> TryStartAsync(bool ingress, CancellationToken cancellationToken)
    {
        try
        {
            await picket.Link.WhenAsync(1, cancellationToken);
            await picket.Link.AskAsync(new Request { Gateway = new(_call) { Ingress = ingress } }, cancellationToken);
            return true;
        }
        catch (InstanceRefusedException)
        {
            // Picket warns of a launcher that does not answer.
            return false;
        }
    }
}
