using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;

namespace Crux.Gateway;

/// <summary>Opens and closes the gateway's listeners to match the node's instances.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class ListenerDriver(
    ListenerTable table,
    string launcherFolder,
    GatewayFolder folder,
    UsePorts uses,
    Resolver resolver,
    TunnelServer tunnels,
    IngressPorts ingress,
    Ipv6Ports ipv6
)
{
    private const string Tunnels = "tunnels";

    // By listener. The names in a spec change while its listener runs.
    private readonly Dictionary<string, StrongBox<InstanceSpec>> _specs = [];

    /// <summary>Returns what listens now. A listener that can't be opened is tried again at the next call.</summary>
    /// <param name="router">As in <see cref="Snapshot.Router"/>.</param>
    /// <param name="serveLocal">Serves the gateway's own Unix socket.</param>
    public async Task<OpenListeners> UpdateAsync(
        GatewayFacts facts,
        IReadOnlyList<InstanceView> privateInstances,
        ulong router,
        Func<Socket, Task> serveLocal
    )
    {
        var listening = new OpenListeners { Serial = facts.State.Serial };
        var wanted = new List<string>();
        await ListenAsync(
            "local",
            () => folder.Listen(GatewayFolder.GatewaySocket),
            UsePorts.MaxConnections,
            serveLocal
        );
        foreach (var address in facts.State.HostUses.Select(use => use.Address).Distinct())
        {
            var listen = () => Acceptor.Listen(IPEndPoint.Parse(address));
            if (
                !await ListenAsync($"uses {address}", listen, UsePorts.MaxConnections, socket =>
                    uses.ServeHostAsync(address, socket)
                )
            )
                listening.Taken.Add(address);
        }
        // It listens for other nodes only once one has asked.
        if (facts.State.Callers.Count > 0)
            await ListenAsync(
                $"{Tunnels} {facts.Address}",
                () => TunnelServer.Listen(facts.Address),
                TunnelServer.MaxTunnels,
                tunnels.AdmitAsync
            );
        listening.TunnelPort = (uint)(
            (table.Find($"{Tunnels} {facts.Address}")?[0].LocalEndPoint as IPEndPoint)?.Port ?? 0
        );
        if (router != 0)
        {
            wanted.Add($"router {router}");
            await table.EnsureAsync(
                wanted[^1],
                async () => [await InsideSockets.ListenInRouterAsync(launcherFolder)],
                (sockets, token) => table.AcceptAsync(sockets[0], UsePorts.MaxFromRouter, uses.ServeRoutedAsync, token)
            );
        }
        foreach (var view in privateInstances)
        {
            // The kernel uses the number of a namespace again, but not while these sockets are in it.
            wanted.Add($"network {view.State.Network.Namespace} {view.Spec.Id}");
            var spec = _specs[wanted[^1]] = _specs.GetValueOrDefault(wanted[^1]) ?? new();
            spec.Value = view.Spec;
            await table.EnsureAsync(
                wanted[^1],
                () => BorrowAsync(view.Spec.Id),
                (sockets, token) => ServeAsync(() => spec.Value, sockets, token)
            );
        }
        wanted.AddRange(await ipv6.UpdateAsync(facts, privateInstances));
        wanted.AddRange(await ingress.UpdateAsync(facts, listening));
        await table.KeepOnlyAsync(wanted);
        _specs.Keys.Except(wanted).ToList().ForEach(name => _specs.Remove(name));
        return listening;

        Task<bool> ListenAsync(string name, Func<Socket> listen, int maxOpen, Func<Socket, Task> serve)
        {
            wanted.Add(name);
            return table.EnsureAsync(
                name,
                () => Task.FromResult<Socket[]>([listen()]),
                (sockets, token) => table.AcceptAsync(sockets[0], maxOpen, serve, token)
            );
        }
    }

    private async Task<Socket[]> BorrowAsync(string id) =>
        [.. (await InsideSockets.AskAsync(launcherFolder, id, count: 0)).Select(handle => new Socket(handle))];

    private Task ServeAsync(Func<InstanceSpec> spec, Socket[] sockets, CancellationToken cancellationToken) =>
        Task.WhenAll(
            table.AcceptAsync(
                sockets[0],
                UsePorts.MaxConnections,
                socket => uses.ServePrivateAsync(spec(), socket),
                cancellationToken
            ),
            resolver.RunAsync(spec, sockets[1], cancellationToken)
        );
}
