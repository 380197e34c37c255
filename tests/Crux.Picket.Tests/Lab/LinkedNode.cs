using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Picket.Networks;
using Crux.Services.Trust;
using Google.Protobuf;

namespace Crux.Picket.Tests.Lab;

/// <summary>One node's <see cref="NetworkMachine"/>. The test carries its messages, and stands for its launcher and the registry.</summary>
internal sealed class LinkedNode
{
    private readonly int _number;

    public LinkedNode(int number)
    {
        _number = number;
        Member = new()
        {
            Id = NodeId.FromPublicKey(BitConverter.GetBytes(number)),
            Name = $"node{number}",
            Address = NetAddress.V4((uint)(0x0A4D_0000 + number), 23123),
            Incarnation = 1,
        };
        Block = InstanceRange.Defaults[0].First + (uint)(number * InstanceRange.BlockSize);
        Machine = NewMachine(serial: 0);
        ChangeKey();
    }

    public Member Member { get; }

    public uint Block { get; set; }

    public NetworkMachine Machine { get; private set; }

    public List<LocalInstance> Instances { get; } = [];

    public RouterPlan Plan => Machine.Planner!.Plan;

    /// <summary>Where a new connection to its only used service goes.</summary>
    public IEnumerable<uint> Choices => Plan.Services.Single().Choices.Select(choice => choice.Address);

    public IEnumerable<uint> CallersOf(Target target) =>
        Plan.Admissions.Where(it => it.Id == target.Id).SelectMany(it => Plan.Sets[it.Callers].Addresses);

    public Target Start(string instance, int place, Readiness readiness = Readiness.Active, params string[] uses)
    {
        var spec = new InstanceSpec
        {
            Id = $"{instance}-{Guid.NewGuid()}",
            Instance = instance,
            PrivateNetwork = true,
            AllPorts = true,
            Uses = { uses.Select(service => new UseSpec { Service = service, Name = service }) },
        };
        NamePlaces.Assign(spec, Block + (uint)place);
        var started = LocalInstance.ListOf([spec], [], []).Single();
        started.Target.Readiness = readiness;
        Instances.Add(started);
        return started.Target;
    }

    public void ChangeKey() =>
        Machine.Report = new()
        {
            Key = ByteString.CopyFrom([.. Guid.NewGuid().ToByteArray(), .. new byte[16]]),
            Port = 23124,
        };

    /// <summary>Its daemon starts again, from what it has stored.</summary>
    public void Restart()
    {
        var stored = StoredLinks.Parser.ParseFrom(Machine.ToStored().ToByteArray());
        var report = Machine.Report;
        Machine = NewMachine(Machine.Serial + 1_000);
        Machine.Report = report;
        Machine.Services = stored.Services;
        Machine.Peers.Load(stored.Peers, nowMs: 0);
    }

    /// <param name="flock">The members, with this one.</param>
    /// <param name="hasRegistry">Whether the registry says where the services run.</param>
    public void Step(IReadOnlyList<LinkedNode> flock, long nowMs = 0, bool hasRegistry = true, params NodeId[] shutOut)
    {
        var instances = Instances.ConvertAll(it => it with { Target = it.Target.Clone() });
        var groups = NameGroup.ListOf(instances);
        if (hasRegistry)
            Machine.Services =
            [
                .. groups.SelectMany(group => group.Names).Select(name => name.Service).Distinct().Select(Find),
            ];
        var view = new GroupSnapshot
        {
            Group = "lab",
            Self = Member.Id,
            Members = [.. flock.Select(node => node.Member).OrderBy(member => member.Id)],
            ShutOut = [.. shutOut],
        };
        Machine.Rules.Update(RulesInForce.None);
        Machine.Begin(new() { Blocks = { Block }, LinkPort = 23124 }, instances, groups, view, nowMs);
        Machine.Finish();

        UsedService Find(string service) =>
            new()
            {
                Service = service,
                FullName = service,
                Nodes =
                {
                    flock
                        .Where(node => node != this && node.Registers(service))
                        .Select(node => node.Member.Id.ToString()),
                },
            };
    }

    public Peer? PeerOf(LinkedNode other) => Machine.Peers.All.SingleOrDefault(peer => peer.Node == other.Member.Id);

    /// <summary>Delivers what this node has to say as a caller.</summary>
    public void Call(LinkedNode target)
    {
        if (PeerOf(target)?.Called?.Outbox.Current is not { End: not null } state)
            return;
        if (target.PeerOf(this)?.Calling is not { IsConnected: true })
            target.Machine.Peers.Accept(Member, nowMs: 0);
        target.PeerOf(this)!.Calling!.Hear(state);
        target.PeerOf(this)!.End = state.End;
    }

    /// <summary>Delivers what this node has to say as a target.</summary>
    public void Answer(LinkedNode caller)
    {
        if (
            PeerOf(caller)?.Calling?.Outbox.Current is not { End: not null } state
            || caller.PeerOf(this) is not { Called: { } side } peer
        )
            return;
        side.Hear(state);
        peer.End = state.End;
    }

    public override string ToString() => $"node{_number}";

    private bool Registers(string service) =>
        Instances.Exists(it =>
            it.Target.Readiness != Readiness.Stopping && Planner.IsAmong(it.Target, new HashSet<string> { service })
        );

    private NetworkMachine NewMachine(long serial) =>
        new(Member.Id, new(new() { Node = Member.Id.ToString(), Group = "lab" }), serial);
}
