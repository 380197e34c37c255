using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Google.Protobuf;

namespace Crux.Picket.Networks;

/// <summary>The daemon's part in calls between private instances. It does no IO.</summary>
/// <remarks>
/// A step is <see cref="Begin"/>, the launcher's answer, and <see cref="Finish"/>. A peer is told of something only after the router
/// obeys it. So a link exists at both ends before its first packet, and an acknowledgement means that no new connection will come.
/// </remarks>
/// <param name="serial">Above all that an earlier daemon has sent.</param>
internal sealed class NetworkMachine(NodeId self, CallRules rules, long serial)
{
    /// <summary>After so long without an answer to its probes, a link gets new connections only if no other instance serves.</summary>
    private const int SilenceMs = 2_500;

    private Dictionary<string, long> _stoppingSince = [];
    private List<(Peer Peer, CallerState? Callers, TargetState? Targets, LinkEnd End)> _heard = [];

    public PeerTable Peers { get; } = new();

    public CallRules Rules => rules;

    /// <summary>What the last step has begun with.</summary>
    public IReadOnlyList<UsedService> Services { get; set; } = [];

    /// <summary>That of the last step.</summary>
    public Planner? Planner { get; private set; }

    /// <summary>The launcher's last answer.</summary>
    public RouterReport Report { get; set; } = new();

    /// <summary>Of the step that is under way, or was last.</summary>
    public long Serial => serial;

    /// <summary>Takes the launcher's answer. Returns whether it calls for another step.</summary>
    public bool Hear(RouterReport report)
    {
        var before = Report;
        Report = report;
        return (report.Key, report.Port, report.Problem) != (before.Key, before.Port, before.Problem)
            || !SilentKeys(report).SetEquals(SilentKeys(before));
    }

    /// <param name="plan">Has the range, the node's leased blocks and the links' port. It gets the rest.</param>
    public void Begin(
        RouterPlan plan,
        IReadOnlyList<LocalInstance> instances,
        IReadOnlyList<NameGroup> groups,
        GroupSnapshot view,
        long nowMs
    )
    {
        serial++;
        var nodes = Services
            .SelectMany(service => service.Nodes)
            .Distinct()
            .Select(text => NodeId.TryParse(text, out var node) ? node : default)
            .ToHashSet();
        Peers.Update(view, nodes, Services.Select(service => service.FullName).ToHashSet(), nowMs);
        var silent = SilentKeys(Report);
        foreach (var peer in Peers.All)
            peer.IsSilent = silent.Contains(peer.End.Key);
        // The device stays with the instances, so that its key does not change whenever the last peer goes.
        if (Peers.All.Count == 0 && (instances.Count == 0 || Report.Key.IsEmpty))
            plan.ClearLinkPort();
        var addresses = instances.Select(it => it.Target.Address).Where(address => address != 0);
        plan.Blocks.AddRange(addresses.Select(it => InstanceRange.BlockOf(it).First).Except(plan.Blocks).ToList());
        _stoppingSince = instances
            .Where(it => it.Target.Readiness == Readiness.Stopping)
            .ToDictionary(it => it.Spec.Id, it => _stoppingSince.GetValueOrDefault(it.Spec.Id, serial));
        Planner = new(new(self, instances, groups, Services, Peers.All), rules, plan, Report.Key);
        _heard = [.. Peers.All.Select(peer => (peer, peer.Calling?.Heard, peer.Called?.Heard, peer.End))];
        plan.OfferedIds.AddRange(ListOffered(Planner).Distinct());
    }

    /// <summary>Tells the peers, now that the router obeys the plan and <see cref="Report"/> is its answer.</summary>
    public void Finish()
    {
        var planner = Planner!;
        foreach (var (peer, callers, targets, end) in _heard)
        {
            var own = new LinkEnd
            {
                Key = Report.Key,
                Port = Report.Port,
                Blocks = { planner.Plan.Blocks },
                Problem = Report.Problem,
                PeerKey = planner.IsLinked(peer) && Report.Problem.Length == 0 ? end.Key : ByteString.Empty,
            };
            if (peer.Called is { } called)
            {
                var last = called.Outbox.Current;
                var isSame = last.End is not null && last.Sets.SequenceEqual(planner.Callers);
                called.Send(
                    new() { End = Stamp(own, isSame ? last.End : null, targets?.End), Sets = { planner.Callers } }
                );
            }
            if (peer.Calling is { IsConnected: true } calling && callers is not null)
            {
                var last = calling.Outbox.Current;
                var offered = planner.TargetsFor(callers.Sets);
                var isSame = last.End is not null && last.Targets.SequenceEqual(offered);
                calling.Send(new() { End = Stamp(own, isSame ? last.End : null, callers.End), Targets = { offered } });
                peer.ToldIds = [.. offered.Select(target => target.Id)];
            }
        }
    }

    /// <summary>Whether the nodes of all used services know this node's callers as of a step, as far as they can be reached.</summary>
    public bool IsKnownSince(long step) =>
        _heard.TrueForAll(it =>
            it.Peer.Called is not { HasFailed: false } called
            || it.Peer.IsMissing
            || (
                called.IsConnected
                && it.Targets?.End?.Applied >= Math.Min(step, called.Outbox.Current.End?.Serial ?? step)
                && (Report.Problem.Length > 0 || !it.Peer.HasDevice || IsMutual(it.Peer))
            )
        );

    public StoredLinks ToStored() =>
        new()
        {
            Services = { Services },
            Peers = { Peers.ToStored() },
            Rules = rules.State.Rules,
            PeerRules = rules.State.Peers,
        };

    private static HashSet<ByteString> SilentKeys(RouterReport report) =>
        [.. report.Links.Where(link => link.SilentMs > SilenceMs).Select(link => link.Key)];

    private bool IsMutual(Peer peer) => Planner!.Plan.Peers.Any(link => link.Key == peer.End.Key && link.IsMutual);

    /// <param name="same">That of the last message, if the state has not changed since.</param>
    private LinkEnd Stamp(LinkEnd own, LinkEnd? same, LinkEnd? theirs) =>
        new(own) { Serial = same?.Serial ?? serial, Applied = theirs?.Serial ?? 0 };

    // A node that is away can't drop a stopping instance, so it is not waited for.
    private IEnumerable<string> ListOffered(Planner planner)
    {
        var local = planner.TargetsFor(planner.Callers).Where(target => target.Readiness != Readiness.Stopping);
        var remote =
            from peer in Peers.All
            where peer is { Calling.IsConnected: true, IsMissing: false }
            let callers = peer.Calling!.Heard!
            from target in planner.TargetsFor(callers.Sets)
            where !(callers.End?.Applied >= _stoppingSince.GetValueOrDefault(target.Id, long.MaxValue))
            select target;
        return local.Concat(remote).Select(target => target.Id);
    }
}
