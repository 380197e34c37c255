using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Channels;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Plumbing;

namespace Crux.Gateway;

/// <summary>The process that carries a node's connections of <c>uses</c>, <c>crux connect</c> and routes: <c>fulcrum gateway</c>.</summary>
public sealed class GatewayHost : IDisposable
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(1),
        StoreGap = TimeSpan.FromMilliseconds(100),
        EndPeriod = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _stopping,
        _retiring;

    // Held while the listeners change, and during a handover.
    private readonly SemaphoreSlim _changing = new(1);
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(1);
    private readonly X509Certificate2 _certificate;
    private readonly NodeLink _node;
    private readonly HandoverStore _store;
    private readonly Wakeup _storeDue = new(TimeProvider.System);
    private readonly LauncherWatch _launcher;
    private readonly OpenConnections _open;
    private readonly DrainDriver _drains;
    private readonly SpareSockets _spares;
    private readonly TunnelBook _tunnels;
    private readonly CallerIdentity _identity;
    private readonly Dialer _dialer;
    private readonly RoutePreparer _preparer;
    private readonly ListenerTable _table;
    private readonly ListenerDriver _listeners;
    private readonly IngressPorts _ingress;

    private GatewayHost(
        string launcherFolder,
        GatewayFolder folder,
        Predecessor predecessor,
        HttpSide.Starter http,
        CancellationToken stopping
    )
    {
        _stopping = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        _retiring = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        _certificate = TunnelKey.Load(folder);
        _node = new(folder, new GatewayFacts(predecessor.Handover.State));
        _store = new(folder);
        _launcher = new(launcherFolder);
        _open = new(_node);
        _drains = new(_launcher);
        _spares = new(_launcher);
        _tunnels = new(_node, _certificate);
        foreach (var peer in predecessor.Handover.Peers)
            _tunnels.Add(peer);
        _identity = new(_node);
        var gate = new ConnectionGate(_node, _launcher, _open, _drains, _spares);
        _dialer = new(_node, gate, new TunnelClient(_node, _tunnels, _open), _identity, _open);
        _preparer = new(_tunnels, _identity, _retiring.Token);
        _table = new(predecessor.Sockets, () => _node.Dropped(Acceptor.ConnectionLimit));
        _ingress = new(_table, launcherFolder, () => http(_node, _dialer, folder, _retiring.Token));
        _node.TakeIngressReport = () => _ingress.Side?.TakeReport();
        var resolver = new Resolver(_node);
        var server = new TunnelServer(_node, _certificate, gate, _retiring.Token, _stopping.Token);
        _listeners = new(
            _table,
            launcherFolder,
            folder,
            new UsePorts(_node, _launcher, _dialer, resolver, _stopping.Token),
            resolver,
            server,
            _ingress,
            new Ipv6Ports(_table, launcherFolder, _node, _stopping.Token)
        );
    }

    /// <summary>Runs a gateway. It returns when it has been replaced or is no longer wanted, and its last connection has ended.</summary>
    /// <param name="folder">The folder that the node has prepared for it.</param>
    /// <param name="stopping">Resets all connections.</param>
    /// <exception cref="IOException">The folder can't be used, or the running gateway does not hand over.</exception>
    public static async Task RunAsync(
        string launcherFolder,
        string folder,
        HttpSide.Starter http,
        CancellationToken stopping
    )
    {
        using var predecessor = await Predecessor.AskAsync(new(folder), stopping);
        using var host = new GatewayHost(launcherFolder, new(folder), predecessor, http, stopping);
        await host.RunAsync(predecessor);
    }

    public void Dispose()
    {
        _identity.Dispose();
        _certificate.Dispose();
        _retiring.Dispose();
        _stopping.Dispose();
        _changing.Dispose();
    }

    private async Task RunAsync(Predecessor predecessor)
    {
        var stopping = _stopping.Token;
        Task[] loops =
        [
            _node.RunAsync(stopping),
            _launcher.RunAsync(stopping),
            _launcher.PulseAsync(stopping),
            StoreAsync(stopping),
            _open.RunAsync(stopping),
            _drains.RunAsync(stopping),
            SignalAsync(_node.WatchAsync(stopping)),
            SignalAsync(_launcher.WatchAsync(stopping)),
            ServeAsync(predecessor),
        ];
        var first = await Task.WhenAny(loops);
        await _stopping.CancelAsync();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_launcher.Current is { Revision: > 0, HasGateway: false })
            _store.Delete();
        await _table.KeepOnlyAsync([]);
        _tunnels.CloseAll();
        _spares.KeepOnly([]);
        await (_ingress.Side?.DisposeAsync() ?? ValueTask.CompletedTask);
        await first;
    }

    private async Task SignalAsync<T>(IAsyncEnumerable<T> changes)
    {
        await foreach (var _ in changes)
        {
            _changes.Writer.TryWrite(true);
            _storeDue.Set();
        }
    }

    private Handover CreateHandover() => new() { State = _node.Facts.State, Peers = { _tunnels.Peers } };

    // A loop of its own, so that a slow disk delays no listener.
    private async Task StoreAsync(CancellationToken stopping)
    {
        // At once after a change, or the next gateway would lack a new route or its guard.
        for (; ; await _storeDue.WaitAsync(LookPeriod, stopping))
        {
            if (_node.Facts.IsKnown && !_retiring.IsCancellationRequested)
                _store.Write(CreateHandover());
            await Task.Delay(StoreGap, stopping);
        }
    }

    private async Task ServeAsync(Predecessor predecessor)
    {
        await using var timer = new Timer(_ => _changes.Writer.TryWrite(true), null, LookPeriod, LookPeriod);
        while (!_retiring.IsCancellationRequested && await _changes.Reader.ReadAsync(_stopping.Token))
        {
            if (_launcher.Current.Revision == 0)
                continue;
            if (!_launcher.Current.HasGateway)
                break;
            if (await TryUpdateAsync())
                predecessor.Release();
        }
        await _retiring.CancelAsync();
        await _table.KeepOnlyAsync([]);
        _tunnels.CloseAll();
        while (_table.OpenConnections > 0)
        {
            _spares.KeepOnly([]);
            await Task.Delay(EndPeriod, _stopping.Token);
        }
    }

    // False until it knows enough to serve.
    private async Task<bool> TryUpdateAsync()
    {
        await _changing.WaitAsync(_stopping.Token);
        try
        {
            var facts = _node.Facts;
            if (!facts.IsKnown || _retiring.IsCancellationRequested)
                return false;
            var inside = _launcher
                .Current.Instances.Where(view =>
                    view
                        is {
                            Spec.Beside: null or { OwnNetwork: true },
                            State: { Network: not null, Phase: not InstancePhase.Stopped }
                        }
                )
                .ToList();
            _node.Report(facts, await _listeners.UpdateAsync(facts, inside, _launcher.Current.Router, ServeLocalAsync));
            var uses = inside.SelectMany(view =>
                view.Spec.Uses.Select(use => (UsePorts.CallerOf(view.Spec), use.Service))
            );
            var others = facts.State.HostUses.Concat(facts.State.Ingress?.Uses ?? []);
            _preparer.Prepare(facts, uses.Concat(others.Select(use => (use.Caller, use.Service))));
            _spares.KeepOnly(inside.Select(view => view.State.Network));
            _tunnels.Sweep();
            return true;
        }
        finally
        {
            _changing.Release();
        }
    }

    private async Task ServeLocalAsync(Socket socket)
    {
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        var call = await Wire.ReadAsync(LocalCall.Parser, stream, GatewayFolder.MaxMessageBytes, _stopping.Token);
        if (call is { Version: GatewayFolder.Version, TakeOver: true })
            await HandOverAsync(stream);
        else if (call is { Version: GatewayFolder.Version, Connect: { } connect })
            await ConnectAsync(connect, stream);
    }

    private async Task HandOverAsync(NetworkStream successor)
    {
        await _changing.WaitAsync(_retiring.Token);
        try
        {
            await Predecessor.HandOverAsync(successor, CreateHandover(), _table);
            await _retiring.CancelAsync();
        }
        finally
        {
            _changing.Release();
            _changes.Writer.TryWrite(true);
        }
    }

    private async Task ConnectAsync(ConnectCall call, NetworkStream daemon)
    {
        (ConnectionEnd End, RouteEntry Entry) reached;
        try
        {
            reached = await _dialer.OpenAsync(call.Caller, call.Route, call.Port, isConfined: false, _stopping.Token);
        }
        catch (IOException problem)
        {
            await daemon.WriteAsync(Wire.Frame(new ConnectReply { Problem = problem.Message }), _stopping.Token);
            return;
        }
        using var target = reached.End;
        await daemon.WriteAsync(
            Wire.Frame(new ConnectReply { Name = $"{reached.Entry.Instance} on {reached.Entry.NodeName}" }),
            _stopping.Token
        );
        using var source = new FramedEnd(new SocketEnd(daemon.Socket));
        await source.JoinAsync(target, _stopping.Token);
    }
}
