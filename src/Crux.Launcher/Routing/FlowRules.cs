using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Routing;

/// <summary>Holds open flows and sockets against a plan. Immutable, and it does no IO.</summary>
internal sealed class FlowRules
{
    private readonly RouterPlan _plan;
    private readonly List<HashSet<uint>> _sets;
    private readonly ILookup<uint, Admission> _admissions;
    private readonly Dictionary<uint, (HashSet<uint> Reached, ILookup<uint, uint> Choices)> _callers = [];

    public FlowRules(RouterPlan plan)
    {
        _plan = plan;
        _sets = [.. plan.Sets.Select(set => set.Addresses.ToHashSet())];
        _admissions = plan.Admissions.ToLookup(admission => admission.Address);
        foreach (var group in plan.Callers)
        {
            var reached = group.Names.SelectMany(name => plan.Services[name.Service].Instances).ToHashSet();
            var choices = group
                .Names.SelectMany(name => plan.Services[name.Service].Choices, (name, choice) => (name, choice))
                .ToLookup(it => it.name.Address, it => it.choice.Address);
            foreach (var address in group.Addresses)
                _callers[address] = (reached, choices);
        }
    }

    /// <summary>Whether the plan would let the flow begin now. If not, its target is gone or a rule forbids it.</summary>
    public bool Allows(TrackedFlow flow)
    {
        var source = flow.Source.V4Bits;
        var target = flow.Target.V4Bits;
        var mayCall = !IsHere(source) || _callers.GetValueOrDefault(source).Reached?.Contains(target) is true;
        var isAdmitted =
            !IsHere(target) || _admissions[target].Any(it => Admits(it, source, flow.Protocol, flow.Target.Port));
        return mayCall && isAdmitted;
    }

    /// <summary>Whether a call to a name should be given a new target. Only an answered TCP connection must stay where it is.</summary>
    public bool ShouldMove(TrackedFlow flow) =>
        flow.Destination.V4Bits != flow.Target.V4Bits
        && flow is not { Protocol: ProtocolType.Tcp, IsAnswered: true }
        && _callers.TryGetValue(flow.Source.V4Bits, out var caller)
        && !caller.Choices[flow.Destination.V4Bits].Contains(flow.Target.V4Bits);

    /// <summary>Whether a caller may still send new connections to this instance.</summary>
    public bool IsOffered(string id) => _plan.OfferedIds.Contains(id);

    /// <summary>Whether a stopping instance has a connection from a caller that it should wait for.</summary>
    /// <param name="sockets">Those of its network, with the listeners.</param>
    public bool HasCalls(InstanceSpec spec, IReadOnlyList<TcpSocket> sockets)
    {
        var listening = sockets.Where(it => it.State == TcpState.Listening).Select(it => it.Local.Port).ToHashSet();
        return sockets.Any(socket =>
            socket.State != TcpState.Listening
            && listening.Contains(socket.Local.Port)
            && _admissions[socket.Local.V4Bits].Any(it => it.Id == spec.Id && IsCall(it, socket))
            && (DrainRules.WaitsForIdle(spec) || socket.Idle < DrainRules.IdleAfter)
        );
    }

    private bool IsCall(Admission admission, TcpSocket socket) =>
        socket.Remote.V4Bits != admission.Address
        && Admits(admission, socket.Remote.V4Bits, ProtocolType.Tcp, socket.Local.Port);

    private bool IsHere(uint address) => _plan.Blocks.Contains(InstanceRange.BlockOf(address).First);

    private bool Admits(Admission admission, uint caller, ProtocolType protocol, uint port) =>
        _sets[admission.Callers].Contains(caller)
        && (
            admission.Ports.All
            || protocol == ProtocolType.Icmp
            || (protocol == ProtocolType.Tcp ? admission.Ports.Tcp : admission.Ports.Udp).Contains(port)
        );
}
