using System.Net;
using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Addresses;

/// <summary>Puts a shared address of the ingress on this machine for as long as the gateway renews it. The gateways decide who holds it.</summary>
/// <remarks>Thread-safe. It stores nothing: what an earlier launcher has added is renewed here, or ends with its lifetime.</remarks>
public sealed class AddressKeeper(Action<string> log) : IDisposable
{
    /// <summary>After this time without a renewal, the launcher removes the address. The gateway has died or hangs.</summary>
    public const int LeaseMs = 2_000;

    /// <summary>After this time the kernel removes it, which covers a launcher that hangs too.</summary>
    private const int LifetimeSeconds = 4;

    /// <summary>Programs that watch the interfaces wake at each renewal in the kernel, so there are fewer of those.</summary>
    private const int KernelRenewalMs = 900;

    private const int ProbeRounds = 3;

    private static readonly TimeSpan ProbePause = TimeSpan.FromMilliseconds(100),
        HandoverTime = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<IPAddress, Lease> _leases = [];
    private Timer? _timer;
    private bool _isShutDown;

    /// <param name="grants">Of the machine's consent.</param>
    /// <exception cref="InstanceRefusedException">This machine can't hold the address, and does not have it afterwards.</exception>
    public AddressPlace Answer(AddressCall call, IReadOnlyCollection<string> grants)
    {
        var address = SharedAddressRules.Read(call.Address)
            ?? throw new InstanceRefusedException("That is not an address that a node can hold.");
        using var kernel = new Netlink(Netlink.Routing);
        EthernetLink link;
        bool wasHeld;
        lock (_gate)
        {
            try
            {
                Demand(address, grants);
                (link, wasHeld) = Locate(kernel, address);
            }
            catch (InstanceRefusedException)
            {
                Drop(kernel, address);
                throw;
            }
            if (call.Action == AddressAction.Release && wasHeld)
                Remove(kernel, address, link.Index);
            if (call.Action is AddressAction.Hold or AddressAction.Announce)
                Hold(kernel, address, link, wasHeld);
        }
        if (call.Action == AddressAction.Announce || (call.Action == AddressAction.Hold && !wasHeld))
            link.Send(Announcement.Of(address, link.Mac.Span));
        return new()
        {
            Interface = link.Index,
            Held = wasHeld,
            OtherMac = call.Action == AddressAction.Probe && !wasHeld ? Probe(kernel, address, link) : "",
        };
    }

    /// <summary>Gives up all addresses for good, so that another node serves before the instances here stop.</summary>
    public void ShutDown()
    {
        bool holdsAny;
        lock (_gate)
        {
            _isShutDown = true;
            holdsAny = _leases.Count > 0;
        }
        // The gateway is refused at its next renewal, and needs a moment more to tell the other nodes.
        if (holdsAny)
            Poller.Wait([], HandoverTime);
        Expire(long.MaxValue);
    }

    public void Dispose() => _timer?.Dispose();

    private static (EthernetLink Link, bool IsHeld) Locate(Netlink kernel, IPAddress address)
    {
        var route = KernelRoute.Find(kernel, address);
        var isLocal = route?.Type == KernelRoute.Local;
        var index = route is { Type: KernelRoute.Unicast, Router: null } ? route.Interface : 0;
        if (isLocal)
            index = SharedAddresses.List(kernel).Find(shared => shared.Address.Equals(address)).Interface;
        // Such an entry must be neither changed nor removed.
        if (isLocal && index == 0)
            throw new InstanceRefusedException("It is an address of that machine itself. Choose a free one.");
        // The gateway may skip the probe, and must not be able to draw all traffic of the network to this machine.
        if (KernelRoute.ListDefaultRouters(kernel).Contains(address))
            throw new InstanceRefusedException("It is the address of that machine's router. Choose a free one.");
        if (EthernetLink.Find(kernel, index) is not { } link || Links.IsOwn(link.Name))
            throw new InstanceRefusedException(
                "It has no Ethernet interface in that subnet. Choose a free address of the network that the ingress nodes share."
            );
        return link.HasCarrier
            ? (link, isLocal)
            : throw new InstanceRefusedException($"Its interface {link.Name} has no carrier. Check the cable.");
    }

    private static string Probe(Netlink kernel, IPAddress address, EthernetLink link)
    {
        for (var round = 0; round < ProbeRounds; round++)
        {
            link.AskWhoHas(kernel, address);
            Poller.Wait([], ProbePause);
            if (link.FindWhoHas(kernel, address) is { } mac)
                return mac;
        }
        return "";
    }

    private void Demand(IPAddress address, IReadOnlyCollection<string> grants)
    {
        if (_isShutDown)
            throw new InstanceRefusedException("The machine is shutting down.");
        if (Libc.EffectiveUser() != 0)
            throw new InstanceRefusedException("That needs a launcher that runs as root. Install the package there.");
        if (!SharedAddressRules.IsAllowed(address, grants))
            throw new InstanceRefusedException(
                $"Its consent file does not allow that. There, run: crux node consent --line '{SharedAddressRules.GrantOf(address)}'"
            );
        if (_leases.Count >= SharedAddressRules.MaxAddresses && !_leases.ContainsKey(address))
            throw new InstanceRefusedException($"It holds {SharedAddressRules.MaxAddresses} other addresses.");
    }

    private void Hold(Netlink kernel, IPAddress address, EthernetLink link, bool wasHeld)
    {
        var now = Libc.BootMs;
        var renewedMs = wasHeld ? _leases.GetValueOrDefault(address).RenewedMs : 0;
        if (now - renewedMs >= KernelRenewalMs)
        {
            SharedAddresses.Hold(kernel, address, link.Index, LifetimeSeconds);
            renewedMs = now;
        }
        if (!wasHeld)
            log($"This machine holds {address} on {link.Name} now.");
        _leases[address] = new(link.Index, now + LeaseMs, renewedMs);
        Schedule();
    }

    private void Drop(Netlink kernel, IPAddress address)
    {
        if (_leases.TryGetValue(address, out var lease))
            Remove(kernel, address, lease.Interface);
    }

    private void Remove(Netlink kernel, IPAddress address, int index)
    {
        SharedAddresses.Remove(kernel, address, index);
        _leases.Remove(address);
        log($"This machine no longer holds {address}.");
    }

    private void Expire(long nowMs)
    {
        try
        {
            using var kernel = new Netlink(Netlink.Routing);
            lock (_gate)
            {
                foreach (var (address, _) in _leases.Where(it => it.Value.EndMs <= nowMs).ToList())
                    Drop(kernel, address);
                Schedule();
            }
        }
        catch (IOException problem)
        {
            log($"Can't remove a shared address, which now ends with its lifetime. {problem.Message}");
        }
    }

    private void Schedule()
    {
        if (_leases.Count == 0)
            return;
        _timer ??= new(_ => Expire(Libc.BootMs));
        _timer.Change(Math.Max(1, _leases.Values.Min(lease => lease.EndMs) - Libc.BootMs), Timeout.Infinite);
    }

    /// <param name="RenewedMs">When the kernel last got a new lifetime for it.</param>
    private readonly record struct Lease(int Interface, long EndMs, long RenewedMs);
}
