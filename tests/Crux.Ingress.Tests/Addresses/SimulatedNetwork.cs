using Crux.Ingress.Addresses;
using Crux.Ingress.Tables;

namespace Crux.Ingress.Tests.Addresses;

/// <summary>Ingress nodes and one client on one network, in virtual time. The client keeps a MAC until an announcement replaces it.</summary>
internal sealed class SimulatedNetwork
{
    private const string Address = "10.0.0.100";

    private static readonly TimeSpan KernelLifetime = TimeSpan.FromSeconds(4),
        ProbeTime = TimeSpan.FromMilliseconds(300);

    private readonly Random _random;
    private AddressRecord? _stored;

    public SimulatedNetwork(int nodes, int seed = 1)
    {
        _random = new(seed);
        Nodes = [.. Enumerable.Range(1, nodes).Select(number => new SimulatedNode(number))];
        Nodes.ForEach(Start);
    }

    public List<SimulatedNode> Nodes { get; }

    public Instant Now { get; private set; }

    /// <summary>The share of the nodes' messages that is lost.</summary>
    public double Loss { get; set; }

    /// <summary>Whether a machine that is no node has the address.</summary>
    public bool HasStranger { get; set; }

    /// <summary>That of the list with the address.</summary>
    public long ListRevision { get; set; } = 1;

    /// <summary>The node whose MAC the client has.</summary>
    public SimulatedNode? Cached { get; private set; }

    /// <summary>How often that has changed.</summary>
    public int Moves { get; private set; }

    /// <summary>For how long the client was not served.</summary>
    public TimeSpan Outage { get; private set; }

    public bool IsServed => Cached is { Runs: true, MeetsClient: true } node && HasAddress(node);

    public List<SimulatedNode> Holders => Nodes.FindAll(node => node.Holds);

    /// <summary>Starts a new gateway, on a machine that may have been running.</summary>
    public void Start(SimulatedNode node)
    {
        node.Machine = new(node.Id, Now, HasAddress(node));
        node.IsHung = false;
        node.ProbeEnd = null;
        node.LeaderSeen = null;
        node.LastRequest = null;
        node.Inbox.Clear();
    }

    public void PowerOff(SimulatedNode node)
    {
        node.Machine = null;
        node.HasAddressUntil = Now;
    }

    /// <summary>Runs for so long, and counts moves and outage anew.</summary>
    public void Run(double seconds)
    {
        Moves = 0;
        Outage = TimeSpan.Zero;
        for (var end = Now + TimeSpan.FromSeconds(seconds); Now < end; )
        {
            Now += AddressMachine.TickPeriod;
            foreach (var node in Nodes.Where(node => node.Runs).OrderBy(_ => _random.Next()).ToList())
                Step(node);
            if (IsServed)
                Cached!.LastRequest = Now;
            else
                Outage += AddressMachine.TickPeriod;
        }
    }

    private bool HasAddress(SimulatedNode node) => Now < node.HasAddressUntil;

    private void Step(SimulatedNode node)
    {
        var machine = node.Machine!;
        if (node.ProbeEnd <= Now)
        {
            var isAnswered = Nodes.Exists(other => HasAddress(other) && node.Reaches(other) && other.Reaches(node));
            machine.NoteProbe(Now, isAnswered || HasStranger ? "a MAC" : null);
            node.ProbeEnd = null;
        }
        while (node.Inbox.TryDequeue(out var message))
            machine.Receive(Now, message);
        if (node.HasLeader)
        {
            node.LeaderSeen = Now;
            Synchronize(node);
        }
        node.Record ??= AddressRecords.ForTable(ListRevision, [Address], _stored, before: null);
        machine.NoteHistory(AddressHistory.Of(node.Record, Address));

        var step = machine.Tick(Now, new(node.CanHold, node.IsDraining, node.LeaderSeen, node.LastRequest));

        node.HasAddressUntil = node.Holds ? Now + KernelLifetime : Now;
        if (step.Probe)
            node.ProbeEnd = Now + ProbeTime;
        if (step.Send is { } sent)
            Broadcast(node, sent);
        if (step.Announce && node is { Part: 0, IsMute: false } && Cached != node)
        {
            Cached = node;
            Moves++;
        }
    }

    // What the node's daemon does with the gateway's report and with group info.
    private void Synchronize(SimulatedNode node)
    {
        var report = new AddressReport
        {
            Address = Address,
            Holds = node.Holds,
            OtherHolders = { node.Machine!.ListOtherHolders(Now).Select(other => $"{other}") },
            ListRevision = node.Record?.ListRevision ?? 0,
            Stranger = node.Machine.Stranger ?? "",
        };
        _stored = AddressRecords.After(ListRevision, _stored, [report]) ?? _stored;
        node.Record = AddressRecords.ForTable(ListRevision, [Address], _stored, node.Record);
    }

    private void Broadcast(SimulatedNode sender, AddressMessage message)
    {
        foreach (var other in Nodes.Where(other => sender.Reaches(other) && !other.HasFirewall))
        {
            if (other.Machine is not null && _random.NextDouble() >= Loss)
                other.Inbox.Enqueue(message);
        }
    }
}
