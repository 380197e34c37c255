using System.Diagnostics.Metrics;
using Crux.Gateway;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Launcher.Routing;
using Crux.Linux;

namespace Crux.Picket.Networks;

/// <summary>What keeps private networks from calling each other, for <c>crux status</c>, <c>crux doctor</c>, the log and the metrics.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class NetworkTroubles : IDisposable
{
    public const string SelectorLimit = "followed-services";

    /// <summary>A link that has answered no probe for so long gets a warning. WireGuard repeats a handshake after 5 s.</summary>
    private const int SilenceMs = 12_000;

    /// <summary>So long a drop stays a warning.</summary>
    private const int RememberMs = 10 * 60_000;

    /// <summary>Further peers with a problem are only counted.</summary>
    private const int MaxNamed = 5;

    private static readonly Dictionary<string, string> Limits = new()
    {
        [RouterLimits.Tracking] =
            "The kernel's table of tracked connections was full, so connections of private networks were dropped. Raise the sysctl net.netfilter.nf_conntrack_max.",
        [Resolver.QueryLimit] =
            "An instance had too many name queries open, so some failed. Check that this machine's name servers answer.",
        [Acceptor.ConnectionLimit] =
            "The gateway had too many connections open, so some were reset. Spread the callers over more nodes.",
        [SelectorLimit] =
            "The instances of this node use more services than it can follow, so some names fail. Spread them over more nodes.",
    };

    private readonly Lock _gate = new();
    private readonly Meter _meter = new("Crux.Network");
    private readonly Counter<long> _drops;
    private readonly PicketReporter _reporter;
    private readonly Dictionary<string, long> _droppedAtMs = [];
    private volatile List<(string Code, string? Text)> _found = [];
    private volatile LinkStatus[] _links = [];
    private volatile Dictionary<NodeId, string> _ofPeers = [];

    public NetworkTroubles(PicketReporter reporter)
    {
        _reporter = reporter;
        _drops = _meter.CreateCounter<long>(
            "crux.network.drops",
            "{drop}",
            "Packets, connections and name queries that a limit has dropped."
        );
        _meter.CreateObservableGauge(
            "crux.network.links",
            () => _links.Length,
            "{link}",
            "Encrypted links to other nodes."
        );
        _meter.CreateObservableGauge(
            "crux.network.links.silent",
            () => _links.Count(link => link.SilentMs > SilenceMs),
            "{link}",
            "Links that answer no probe."
        );
    }

    /// <summary>Why the launcher has refused the last plan; null if it has not.</summary>
    public string? Refusal { get; set; }

    public bool HasUnprovedLinks { get; private set; }

    /// <summary>The last sentence of each text says what to do.</summary>
    public List<(string Code, string? Text)> All
    {
        get
        {
            lock (_gate)
                return
                [
                    .. _found,
                    .. _droppedAtMs.Where(it => IsRecent(it.Value)).Select(it => ("network-limit", Limits[it.Key])),
                ];
        }
    }

    /// <summary>Why the link to a node does not work; null if it works, or there is none.</summary>
    public string? OfPeer(NodeId node) => _ofPeers.GetValueOrDefault(node);

    public void CountDrops(string limit, ulong count)
    {
        _drops.Add((long)count, new KeyValuePair<string, object?>("crux.limit", limit));
        // A full queue is how TCP finds a link's speed, so that is only counted.
        if (!Limits.TryGetValue(limit, out var text))
            return;
        lock (_gate)
        {
            if (!_droppedAtMs.TryGetValue(limit, out var atMs) || !IsRecent(atMs))
                _reporter.NetworkTrouble(text);
            _droppedAtMs[limit] = Libc.BootMs;
        }
    }

    /// <param name="leased">The node's blocks.</param>
    public void Update(NetworkMachine machine, IReadOnlyList<uint> leased, GroupSnapshot view)
    {
        var links = machine.Report.Links.ToDictionary(link => link.Key);
        var peers = machine.Peers.All.Where(peer => !peer.IsMissing).ToList();
        HasUnprovedLinks = peers.Exists(peer => links.GetValueOrDefault(peer.End.Key) is not { Mtu: > 0 });
        var ofPeers = peers
            .Where(peer => peer is { Called.IsConnected: true } or { Calling.IsConnected: true })
            .Select(peer =>
                (
                    peer.Node,
                    Text: Describe(
                        peer,
                        view.Find(peer.Node)?.Name ?? peer.Node.Brief,
                        machine,
                        links.GetValueOrDefault(peer.End.Key)
                    )
                )
            )
            .Where(it => it.Text is not null)
            .ToList();
        _ofPeers = ofPeers.ToDictionary(it => it.Node, it => it.Text!);
        var found = ListOwn(machine, leased).Concat(ofPeers.Take(MaxNamed).Select(it => it.Text!)).ToList();
        if (ofPeers.Count > MaxNamed)
            found.Add(
                $"The links to {ofPeers.Count - MaxNamed} more nodes don't work. See 'crux doctor NODE' for each."
            );
        foreach (var text in found.Except(_found.Select(it => it.Text!)))
            _reporter.NetworkTrouble(text);
        _found = [.. found.Select(text => ("links", (string?)text))];
        _links = [.. links.Values];
    }

    public void Dispose() => _meter.Dispose();

    private static bool IsRecent(long atMs) => Libc.BootMs - atMs < RememberMs;

    private static string? Describe(Peer peer, string name, NetworkMachine machine, LinkStatus? link)
    {
        var effect = $"Private networks here and on {name} can't call each other";
        if (peer.End.Problem.Length > 0)
            return $"{effect}, because {name} has no links. {OneLine(peer.End.Problem)}";
        if (machine.Planner?.Clashing.Contains(peer) is true)
            return $"{effect}, because another node has some of its addresses too. See 'crux doctor {name}'.";
        var ports =
            peer.End.Port == machine.Report.Port
                ? $"port {peer.End.Port}"
                : $"ports {machine.Report.Port} here and {peer.End.Port} there";
        return link?.SilentMs > SilenceMs
            ? $"{effect}, because their link gets no answer. Allow UDP {ports} between the nodes, in every firewall on the way."
            : null;
    }

    private static string OneLine(string text) => string.Concat(text.Where(c => !char.IsControl(c)).Take(200));

    private IEnumerable<string> ListOwn(NetworkMachine machine, IReadOnlyList<uint> leased)
    {
        if (Refusal is { } refusal)
            yield return $"The names of private networks are not kept up to date here: {refusal} See 'journalctl -u fulcrum-launcher'.";
        if (machine.Report.Problem is { Length: > 0 } problem)
            yield return $"Private networks here can't call those of other nodes. {problem}";
        foreach (var block in machine.Planner?.Plan.Blocks.Except(leased) ?? [])
            yield return $"Instances here have addresses from {InstanceRange.BlockOf(block)}, which this node has not leased. Find them with 'crux ps', and restart them.";
        if (machine.Services.FirstOrDefault(service => service.IsCapped) is { } large)
            yield return $"{large.FullName} runs on more than {UsedServices.MaxNodes} nodes, and private networks here reach only that many. Split it if each instance must be reachable.";
    }
}
