using System.Net;
using System.Net.Security;
using Crux.Hollow.Site;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Health;
using Crux.Machines.Registry;
using Crux.Node.Security;
using Crux.Node.Systems;
using Crux.Picket;
using Crux.Placement.Dean;
using Crux.Plumbing;
using Crux.Services.Health;
using Crux.Services.Operator;
using Crux.Services.Reeve;
using Crux.Services.Trust;
using Crux.Store;
using Crux.Store.Manifests;

namespace Crux.Hollow.Nodes;

/// <summary>
/// One node from power-on to power-off. Its dean, heartbeater, reeve, client of group info, report of files and TLS are fulcrum's own.
/// Its view comes from a file, and its picket starts nothing.
/// </summary>
internal sealed class HollowNode : IDisposable
{
    private const int NodesPerWatcher = 5;

    /// <summary>Long enough for the real nodes' views to count it.</summary>
    private static readonly TimeSpan JoinTime = TimeSpan.FromSeconds(1.2);

    private readonly CancellationTokenSource _off = new();
    private readonly Lazy<SslServerAuthenticationOptions> _server;
    private readonly HollowView _view;
    private readonly PeerChannels _channels;
    private readonly CountedPeers _peers;
    private readonly HollowPicket _picket;

    public HollowNode(Member self, NodeIdentity identity, string directory, RealFlock flock, HollowProcess process)
    {
        var options = process.Options;
        var clock = MonotonicClock.System;
        var operators = new OperatorBoard(process.OperatorKey);
        var uuid = Id128.Read(Convert.FromHexString(flock.Uuid));
        Address = self.Address.ToIPAddress();
        _view = new HollowView(options.Flock, self, process.Keys.Layout.Nodes);
        _channels = new PeerChannels(
            new PeerTls(identity, _view, operators),
            self.Address,
            (_, _) => { },
            process.Network
        );
        _peers = new CountedPeers(_channels, process.Work);
        _server = new(() => PinnedCertificate.ServerOptions(identity.Certificate, _ => true));
        var heartbeater = new HeartbeaterDriver(_view, options.FlockId, new HealthOptions(), clock, process.Loggers);
        Context = new NodeContext
        {
            Options = options,
            Facts = new NodeFacts
            {
                Id = self.Id,
                Name = self.Name,
                Address = self.Address,
                Rack = self.Rack,
                FlockId = options.FlockId,
                Group = options.Flock,
                Version = self.Version,
            },
            FlockDirectory = directory,
            View = _view,
            Peers = _peers,
            Certificate = identity.Certificate,
            Orders = new HollowOrders(new FlockAuthority(options.Bloc, options.Flock, uuid, 0, process.OperatorKey)),
            Operators = operators,
            Heartbeater = heartbeater,
            Reeve = new ReeveDriver(_view, heartbeater, _peers, new ReeveOptions(), clock, process.Loggers),
            Rules = new RuleBoard(),
            Calls = new CallLog(clock.Time),
            Events = new OperatorEvents(clock.Time),
            Clock = clock,
            Loggers = process.Loggers,
        };
        _picket = new HollowPicket(Context);
        Completion = RunAsync(process.Work, _off.Token);
    }

    public IPAddress Address { get; }

    public IPicket Picket => _picket;

    public NodeContext Context { get; }

    public SslServerAuthenticationOptions Server => _server.Value;

    /// <summary>Faults if a part breaks while the node is on.</summary>
    public Task Completion { get; }

    public Tally Tally =>
        _picket.Tally with
        {
            On = 1,
            Connected = Context.Reeve.Current.Steward == StewardPhase.Ready ? 1 : 0,
            Linked = _view.Current.Voters.All(_peers.IsConnected) ? 1 : 0,
            ReceivedBytes = _peers.Bytes,
        };

    public void Show(RealFlock flock)
    {
        _view.Show(flock);
        _channels.Keep(_view.Current);
    }

    public void Dispose()
    {
        // The channels first, so that the node says no goodbye.
        _channels.Dispose();
        _off.Cancel();
        _off.Dispose();
    }

    private async Task RunAsync(WorkLimit work, CancellationToken off)
    {
        await Task.Delay(JoinTime, off);
        await work.WaitForTurnAsync(off);
        await using var heartbeater = Context.Heartbeater;
        await using var reeve = Context.Reeve;
        var info = new GroupInfoSystem(Context);
        var manifests = new ManifestSystem(Context, info);
        var files = new HollowFiles(Context);
        INodeSystem[] systems =
        [
            info,
            manifests,
            files,
            _picket,
            DeanSystem.Create(Context, info, _picket, volumes: null, files, manifests),
        ];
        heartbeater.Start();
        reeve.Start();
        // As a program that reads its settings through the library would: from now on the node watches the store.
        var isWatcher = SiteLayout.NumberOf(Address) % NodesPerWatcher == 0;
        if (isWatcher)
            manifests.Mirror.Find("any1");
        var links = new VoterLinks(_view, _peers, () => { }, Context.Clock.Time);
        await Loops.UntilFirstEndsAsync(
            off,
            systems.Select<INodeSystem, Func<CancellationToken, Task>>(system => system.RunAsync).Append(links.RunAsync)
        );
    }
}
