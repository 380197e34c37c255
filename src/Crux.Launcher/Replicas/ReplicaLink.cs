using System.Net;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Launcher.Routing;
using Crux.Linux;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Launcher.Replicas;

/// <summary>The WireGuard device through which this node's copies reach their peers.</summary>
/// <remarks>
/// Thread-safe. It is on the machine's own network, because DRBD 8.4 opens its sockets only there. Each copy's address is on the device
/// and goes with it, and the kernel sends nothing from an address that it does not have. So nothing leaves unencrypted.
/// </remarks>
/// <param name="copies">The copies that the node has now.</param>
internal sealed class ReplicaLink(string folder, Func<List<StoredReplica>> copies, Action<string> log)
{
    /// <summary>Starts the name of each launcher's device.</summary>
    public const string Prefix = "cruxcp";

    /// <summary>With more, a call is refused.</summary>
    private const int MaxPeers = 4_096;

    private const int KeyBytes = 32;

    /// <summary>A device that nothing has needed for so long is removed.</summary>
    private const int IdleMs = 60_000;

    /// <summary>Between two attempts to set rules that the kernel has refused.</summary>
    private const int RetryMs = 60_000;

    private readonly Lock _gate = new();
    private readonly string _name = Prefix + ReplicaPaths.TagOf(folder, bytes: 4);
    private readonly string _path = Path.Combine(ReplicaPaths.RunOf(folder), ".link");
    private ReplicaLinkCall? _told;
    private HashSet<uint> _addresses = [],
        _routes = [];
    private uint? _rulesGeneration;
    private long _neededAtMs,
        _retryAtMs;

    /// <summary>Null unless the machine's other programs can reach DRBD's port.</summary>
    public string? Warning { get; private set; }

    private Links Machine => field ??= new();

    private WireGuardDevice Device => field ??= new(_name, NetworkNamespace.OfThisThread(), Machine);

    /// <summary>Takes over from an earlier launcher, whose peers must keep their sessions.</summary>
    public void Load()
    {
        if (File.Exists(_path))
            _told = ReplicaLinkCall.Parser.ParseFrom(File.ReadAllBytes(_path));
    }

    /// <summary>It starts no program if nothing has changed.</summary>
    /// <exception cref="InstanceRefusedException">The call is not valid.</exception>
    /// <exception cref="IOException">The machine refuses.</exception>
    public ReplicaLinkEnd Answer(ReplicaLinkCall call)
    {
        if (call.Port > ushort.MaxValue || call.Peers.Count > MaxPeers || !call.Peers.All(IsValid))
            throw new InstanceRefusedException("The port or a peer of the copies' link is not valid.");
        lock (_gate)
        {
            var named = copies().Select(copy => copy.Peer.Node).ToHashSet();
            var kept = (_told?.Peers ?? []).Where(peer => named.Contains(peer.Node));
            var peers = call.Peers.UnionBy(kept, peer => peer.Node).DistinctBy(peer => peer.Key);
            var told = new ReplicaLinkCall { Port = call.Port, Peers = { peers.OrderBy(peer => peer.Key.ToBase64()) } };
            if (!told.Equals(_told))
            {
                Directory.CreateDirectory(Path.GetDirectoryName(_path)!, Modes.Private);
                DurableFile.Replace(_path, told.ToByteArray());
            }
            _told = told;
            Apply();
            return new() { Key = Device.Key, Port = Device.Port };
        }
    }

    /// <summary>Gives each copy its address and its route. Call it before DRBD connects.</summary>
    /// <exception cref="IOException">The machine refuses, or the node has not asked for the link.</exception>
    public void Apply()
    {
        lock (_gate)
        {
            if (_told is null)
                throw new IOException("The encrypted link of the copies is not set up yet.");
            _neededAtMs = Libc.BootMs;
            if (Device.Ensure(_told.Port))
            {
                _addresses = [];
                _routes = [];
            }
            var all = copies();
            SetAddresses([.. all.Select(copy => ReplicaAddress.Of(copy.Id))]);
            // Also to a peer without a key, or DRBD's calls would take the default route.
            SetRoutes([.. all.Select(copy => ReplicaAddress.Of(copy.Peer))]);
            var byNode = all.ToLookup(copy => copy.Peer.Node, copy => RangeOf(ReplicaAddress.Of(copy.Peer)));
            var peers = _told.Peers.Where(peer => byNode.Contains(peer.Node));
            Device.SetPeers(peers.Select(peer => new TunnelPeer(peer.Key, peer.Endpoint, byNode[peer.Node])));
            Device.EnlargeBuffers();
        }
    }

    /// <summary>Call it about once a second. It repairs the firewall table, and follows the end of copies.</summary>
    public void Maintain()
    {
        lock (_gate)
        {
            if (_told is null)
                return;
            var count = copies().Count;
            if (count != _addresses.Count)
                Apply();
            else if (count == 0 && Libc.BootMs > _neededAtMs + IdleMs)
                Remove();
            else if (count > 0 && MayLackRules())
                Guard(_addresses);
        }
    }

    public void Remove()
    {
        lock (_gate)
        {
            if (_told is null)
                return;
            Device.Remove();
            Guard([]);
            File.Delete(_path);
            _told = null;
            _addresses = [];
        }
    }

    private static bool IsValid(ReplicaLinkPeer peer) =>
        peer.Key.Length == KeyBytes && IPEndPoint.TryParse(peer.Endpoint, out var endpoint) && endpoint.Port > 0;

    private static InstanceRange RangeOf(uint address) => new(address, 32);

    private bool MayLackRules() =>
        _rulesGeneration is { } generation ? Nft.ReadGeneration() != generation : Libc.BootMs >= _retryAtMs;

    private void SetAddresses(HashSet<uint> wanted)
    {
        if (wanted.SetEquals(_addresses))
            return;
        foreach (var address in _addresses.Except(wanted))
            Machine.Unassign(_name, address);
        // The kernel drops all routes of a device with its last address.
        if (!wanted.Overlaps(_addresses))
            _routes = [];
        Guard(wanted);
        foreach (var address in wanted.Except(_addresses))
            Machine.Assign(_name, address, isHidden: true);
        _addresses = wanted;
    }

    private void SetRoutes(HashSet<uint> wanted)
    {
        foreach (var address in _routes.Except(wanted))
            Machine.Unroute(RangeOf(address));
        foreach (var address in wanted.Except(_routes))
            Machine.RouteThrough(_name, RangeOf(address), PathProbe.LargestMtu);
        _routes = wanted;
    }

    private void Guard(HashSet<uint> own)
    {
        try
        {
            Nft.Apply(own.Count == 0 ? ReplicaLinkRules.Removal(_name) : ReplicaLinkRules.Script(_name, own));
            _rulesGeneration = Nft.ReadGeneration();
            Warning = null;
        }
        catch (IOException problem) when (own.Count > 0)
        {
            _rulesGeneration = null;
            _retryAtMs = Libc.BootMs + RetryMs;
            if (Warning is null)
                log(problem.Message);
            Warning =
                "The kernel refuses the firewall rules that keep this machine's other programs from the copies of volumes. Use a kernel with nftables for IPv4.";
        }
        catch (IOException)
        {
            // Such a kernel has no table to remove.
        }
    }
}
