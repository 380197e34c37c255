using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Machines.Registry;
using Crux.Node.Systems;
using Crux.Picket.Hosting;

namespace Crux.Picket.Proxy;

/// <summary>
/// Lets private networks reach the ingress of their own node, and its services that use the Crux library. Those check each caller themselves.
/// </summary>
internal sealed class OpenPortsDriver(NodeContext node, PicketSystem picket, GatewayDriver gateway)
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(250);

    public async Task RunAsync(CancellationToken stopping)
    {
        var sent = (Losses: -1, Ports: new List<int>());
        while (await picket.Board.WatchAsync(stopping).AnyAsync(instances => instances.Any(IsPrivate), stopping))
        {
            var losses = picket.Link.Losses;
            var ports = picket
                .Board.Entries.Where(IsOwnListener)
                .Select(entry => (int)entry.Address.Port)
                .Union(IngressPorts())
                .Order()
                .ToList();
            try
            {
                if (losses != sent.Losses || !ports.SequenceEqual(sent.Ports))
                    await picket.Link.AskAsync(new Request { OpenPorts = new() { Ports = { ports } } }, stopping);
                sent = (losses, ports);
            }
            catch (InstanceRefusedException)
            {
                // The launcher is away, and gets them when it is back.
            }
            await Task.Delay(LookPeriod, node.Clock.Time, stopping);
        }
    }

    private static bool IsPrivate(TrackedInstance instance) =>
        instance.View.Spec.PrivateNetwork && instance.Status.Phase != InstancePhase.Stopped;

    // Not while another program has one of them.
    private int[] IngressPorts() =>
        gateway
            is { Ingress: { HttpPort: > 0 } ingress, Links: { IsConnected: true, Listening.IngressProblems.Count: 0 } }
            ? [ingress.HttpPort, ingress.HttpsPort, .. gateway.Links.Listening.TcpPorts]
            : [];

    // An instance chooses the port that it registers. It must not open another program's port that way.
    private bool IsOwnListener(ServiceEntry entry)
    {
        if (entry.KeyHash.IsNone || Listener.At(entry.Address.ToIPAddress(), entry.Address.Port) is not { } listener)
            return false;
        var named = picket
            .Board.Current.Where(it => InstanceName.Parse(it.View.Spec.Instance) == entry.Instance)
            .ToList();
        return named.Count == 0
            ? !ReservedUsers.IsInstance(listener.User)
            : named.Exists(it => it.View.State.User == ReservedUsers.OwnerOf(listener.User));
    }
}
