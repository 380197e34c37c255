using System.Security.Cryptography;
using Crux.Machines.Health;
using Crux.Machines.Registry;
using Crux.Node.Confab;
using Crux.Node.Security;
using Crux.Services.Health;
using Crux.Services.Operator;
using Crux.Services.Reeve;
using Crux.Services.Tests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Crux.Bench.Stampede;

/// <summary>What of a node turns to the leader: its key, its reeve and its channels.</summary>
internal sealed class StampedeMember : IAsyncDisposable
{
    private readonly NodeIdentity _identity = new(ECDsa.Create(ECCurve.NamedCurves.nistP256));
    private readonly StaticView _view;
    private readonly PeerChannels _channels;
    private readonly HeartbeaterDriver _heartbeater;
    private readonly ReeveDriver _reeve;

    public StampedeMember(int number)
    {
        var self = StampedeLeader.MemberOf(Id, number);
        _view = new StaticView(Id, self);
        _channels = new PeerChannels(new PeerTls(_identity, _view, new OperatorBoard(default)), self.Address, (_, _) => { }, KernelNetwork.Instance);
        _heartbeater = new HeartbeaterDriver(_view, "bench/demo", new HealthOptions(), MonotonicClock.System, NullLoggerFactory.Instance);
        _reeve = new ReeveDriver(_view, _heartbeater, _channels, new ReeveOptions(), MonotonicClock.System, NullLoggerFactory.Instance);
        _heartbeater.Start();
        _reeve.Start();
    }

    public NodeId Id => _identity.Id;

    public bool Attends => _reeve.Current.Steward != StewardPhase.Absent;

    /// <summary>Makes the channel, and does not connect: on machines of their own all would do that at once, and here they could not.</summary>
    public void Prepare(Member leader) => _channels.Connect(leader);

    public void Follow(Member leader, int members) =>
        _view.Change(view => StampedeLeader.LedBy(leader.Id, view with { Members = view.Members.Add(leader), Size = members }));

    public async ValueTask DisposeAsync()
    {
        await _reeve.DisposeAsync();
        await _heartbeater.DisposeAsync();
        _channels.Dispose();
        _identity.Dispose();
    }
}
