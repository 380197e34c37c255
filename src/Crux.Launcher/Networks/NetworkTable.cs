using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Launcher.Protocol;
using Crux.Launcher.Routing;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Networks;

/// <summary>The private networks of one launcher, by the id of their instance.</summary>
/// <remarks>Thread-safe. It leaves the machine's network alone until the first one is made.</remarks>
public sealed class NetworkTable
{
    private static readonly TimeSpan InspectPeriod = TimeSpan.FromSeconds(1);
    private static readonly Lazy<bool> HasRights = new(NetworkNamespace.MayBeCreated);

    private readonly Lock _gate = new();
    private readonly object _news = new();
    private readonly ConcurrentDictionary<string, PrivateNetwork> _networks = [];
    private readonly ConcurrentQueue<PrivateNetwork> _released = [];
    private readonly NodeFirewall _firewall;
    private readonly RouterDriver _router;
    private readonly Action<string> _log;
    private readonly int _group;
    private volatile int[] _openPorts = [];
    private string? _failure;
    private string? _closedPorts;
    private int _creating;
    private bool _isDue;

    public NetworkTable(string folder, Action<string> log)
    {
        // From the folder, so that a later launcher finds the links and the table of this one.
        _group = 0x4300_0000 | (BitConverter.ToInt32(SHA256.HashData(Encoding.UTF8.GetBytes(folder))) & 0xFF_FFFF);
        _firewall = new NodeFirewall(folder, _group, log);
        _router = new RouterDriver(folder, _group, () => ListNetworks().FindAll(it => it.State.HasRouter));
        _log = log;
    }

    /// <summary>Whether a launcher with the rights of this process could make one.</summary>
    public static bool IsPossible => HasRights.Value && Nft.IsInstalled;

    public ConsentFile Consent { get; set; } = new(null);

    public string? Warning => _failure ?? _closedPorts ?? _firewall.Warning;

    /// <inheritdoc cref="RouterDriver.Inode"/>
    public ulong RouterInode => _router.Inode;

    internal FlowRules Flows => _router.Flows;

    public PrivateNetwork? Find(string id) => _networks.GetValueOrDefault(id);

    /// <summary>Returns the instance's network, and makes it if it has none.</summary>
    /// <param name="sharedGroup">The gid of all instances.</param>
    /// <exception cref="InstanceRefusedException">The range or a published port is in use.</exception>
    /// <exception cref="IOException">The machine refuses.</exception>
    public PrivateNetwork Ensure(StoredSpec stored, uint sharedGroup)
    {
        var id = stored.Start.Spec.Id;
        if (Find(id) is { } known)
            return known;
        if (InstanceRange.TryParse(stored.Start.NetworkRange, out var range) is { } problem)
            throw new InstanceRefusedException(problem);
        var spec = stored.Start.Spec;
        var addresses = ProxiedNames.ApplyTo(spec) ? ProxiedNames.ListAddresses(range) : [DemandAddress(spec)];
        Interlocked.Increment(ref _creating);
        try
        {
            // No link may exist without the rules that confine it, and without the record that leads a later launcher to it.
            ApplyRules();
            // An instance that starts again gets its address back, and its old link may still be there.
            RemoveReleased();
            var handle = spec.Image
                ? UserNamespace.CreateWithNetwork(stored.User, sharedGroup)
                : NetworkNamespace.Create();
            var network = new PrivateNetwork(stored, handle, Claim(addresses, handle), hasRouter: true);
            Connect(network);
            return network;
        }
        finally
        {
            Interlocked.Decrement(ref _creating);
        }
    }

    /// <summary>Takes over the network in which a process of an earlier launcher runs.</summary>
    public void Adopt(StoredSpec stored, NetworkState state, ProcessHandle process)
    {
        try
        {
            var handle = Libc.Open($"/proc/{process.Pid}/ns/net", Libc.ReadOnly);
            var network = new PrivateNetwork(stored, handle, IPAddress.Parse(state.Address), state.HasRouter);
            if (network.State.Equals(state) && _networks.TryAdd(stored.Start.Spec.Id, network))
                network.HoldPorts();
            else
                network.Dispose();
        }
        catch (IOException) when (process.WaitForExit(TimeSpan.Zero))
        {
            // Its next run gets a new network.
        }
    }

    /// <summary>Removes what an earlier launcher has left and no adopted process uses. Call it after all adoptions, before any start.</summary>
    public void RemoveOrphans()
    {
        Try(() =>
        {
            _firewall.Load();
            _router.Load(ApplyRules);
            if (!_firewall.IsInUse)
                return;
            using var links = new Links();
            // The link to the router is named after the group.
            var used = _networks.Values.Select(network => Ipv4.Of(network.Address)).Append((uint)_group);
            foreach (var name in links.List(_group).Except(used.Select(Links.NameOf)))
                links.Delete(name);
        });
        Maintain();
    }

    /// <summary>Ends the network of an instance that has no process. It returns at once.</summary>
    public void Release(string id)
    {
        if (!_networks.TryRemove(id, out var network))
            return;
        network.ReleasePorts();
        _released.Enqueue(network);
        Wake();
    }

    /// <summary>Replaces the TCP ports of the node that private networks may reach.</summary>
    public void Open(IEnumerable<int> ports)
    {
        _openPorts = [.. ports.Where(port => port is > 0 and <= ushort.MaxValue).Distinct().Order()];
        Maintain();
    }

    /// <inheritdoc cref="RouterDriver.Answer"/>
    public RouterReport Answer(RouterCall call)
    {
        var report = _router.Answer(call);
        if (call.Plan is not null)
            Wake();
        return report;
    }

    /// <inheritdoc cref="RouterDriver.Open"/>
    public SafeFileHandle OpenRouter() => _router.Open();

    /// <inheritdoc cref="RouterDriver.LendGatewayListener"/>
    public void LendGatewayListener(Action<IReadOnlyList<System.Net.Sockets.SafeSocketHandle>> send) =>
        _router.LendGatewayListener(send);

    /// <summary>Removes released networks and repairs the firewall, until it is cancelled.</summary>
    /// <param name="changed">Called when <see cref="Warning"/>, <see cref="IsPossible"/> or <see cref="RouterInode"/> has changed.</param>
    public void Run(Action changed, CancellationToken stopping)
    {
        using var registration = stopping.Register(Wake);
        for (var shown = (Warning, IsPossible, RouterInode); !stopping.IsCancellationRequested; )
        {
            lock (_news)
            {
                if (!_isDue)
                    Monitor.Wait(_news, InspectPeriod);
                _isDue = false;
            }
            Maintain();
            var before = shown;
            if ((shown = (Warning, IsPossible, RouterInode)) != before)
                changed();
        }
    }

    /// <summary>Brings the links and the firewall up to date. With the last network on the machine, all of Crux's rules go.</summary>
    /// <param name="isFinal">Whether the launcher is about to exit.</param>
    public void Maintain(bool isFinal = false)
    {
        RemoveReleased();
        Try(() =>
        {
            lock (_gate)
                MaintainFirewall(isFinal);
            _router.Maintain();
        });
    }

    // The machine gets a route to the address's block, which must not take the place of one of its own.
    private static uint DemandAddress(InstanceSpec spec)
    {
        var address = Ipv4.Parse(spec.Address);
        var conflict = InstanceRange.BlockOf(address).FindConflict(InstanceRange.ReadRoutes());
        return conflict is null ? address : throw new InstanceRefusedException(conflict);
    }

    private void MaintainFirewall(bool isFinal)
    {
        var isUnused = Volatile.Read(ref _creating) == 0 && _networks.IsEmpty;
        if (isUnused)
            _router.Leave(isFinal);
        if (!_firewall.IsInUse)
            return;
        if (isUnused && !Forwarding.HasInstanceLinks)
        {
            _closedPorts = null;
            _firewall.Remove();
            return;
        }
        _firewall.Inspect();
        ApplyRules();
    }

    private void RemoveReleased()
    {
        // With a lock, so that a start waits for the removal of a link whose address it may get.
        lock (_released)
        {
            // The gateway may keep the namespace alive for a while, and with it the link.
            while (_released.TryDequeue(out var network))
            {
                using (network)
                    Try(network.Disconnect);
            }
        }
    }

    private List<PrivateNetwork> ListNetworks() =>
        [.. _networks.Values.OrderBy(network => network.State.Address, StringComparer.Ordinal)];

    private void Wake()
    {
        lock (_news)
        {
            _isDue = true;
            Monitor.Pulse(_news);
        }
    }

    private void Try(Action work)
    {
        try
        {
            work();
            _failure = null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            var text =
                $"The firewall rules of private networks can't be kept, so published ports and outbound calls may fail. {problem.Message}";
            if (text != _failure)
                _log(text);
            _failure = text;
        }
    }

    private void ApplyRules()
    {
        lock (_gate)
        {
            var networks = ListNetworks();
            var published = networks.SelectMany(network =>
                network.Published.Select(port => (port, network.Address, port.Address ?? network.NodeAddress))
            );
            // The planner has asked for consent too, but the firewall or the file may have changed since.
            var closed = networks.SelectMany(network => network.FindClosed(Consent.Last.Grants)).ToList();
            _firewall.Apply(
                new NodeRules(_group, [.. published], _openPorts, Switched: [])
                {
                    Closed = [.. closed.Select(it => it.Port)],
                    ReachNode =
                    [
                        .. networks
                            .Where(it =>
                                it.Owner.Container is { NodeNames.Count: > 0 }
                                && Consent.Last.Grants.Contains(ConsentRules.HostGateway)
                            )
                            .Select(it => it.Address),
                    ],
                }
            );
            _closedPorts = closed is [var (port, line), ..]
                ? $"This machine's firewall drops by default, so the published port {port.Outside} is closed to other machines. "
                    + $"To open it, add the line '{line}' to {Consent.Location}."
                : null;
        }
    }

    private IPAddress Claim(IEnumerable<uint> addresses, SafeFileHandle handle)
    {
        try
        {
            return addresses
                .Where(address => _router.TryAttach(address, handle))
                .Select(Ipv4.ToAddress)
                .FirstOrDefault()
                ?? throw new InstanceRefusedException("Its address is in use on this node.");
        }
        catch
        {
            handle.Dispose();
            throw;
        }
    }

    private void Connect(PrivateNetwork network)
    {
        try
        {
            if (network.HoldPorts() is { } taken)
                throw new InstanceRefusedException(
                    $"Port {taken.Outside}/{taken.Protocol} is in use on this node{(taken.Address is { } one ? $", or the node lacks the address {one}" : "")}. "
                        + "Stop what uses it, or publish another."
                );
            network.Prepare();
            _networks[network.Owner.Id] = network;
            _router.ApplyRules();
            ApplyRules();
        }
        catch
        {
            _networks.TryRemove(network.Owner.Id, out _);
            network.ReleasePorts();
            _released.Enqueue(network);
            throw;
        }
    }
}
