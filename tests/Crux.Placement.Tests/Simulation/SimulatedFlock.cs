using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Muster;
using Crux.Intent.Snapshots;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Scheduling;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Leases;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Proctor;
using Google.Protobuf;

namespace Crux.Placement.Tests.Simulation;

/// <summary>The real proctor and deans on virtual time. A message arrives in the step in which it is sent, or never.</summary>
internal sealed class SimulatedFlock
{
    private const string FlockId = "tests/mill";

    private static readonly TimeSpan StepLength = TimeSpan.FromMilliseconds(500);
    private static readonly Lock KeyGate = new();
    private static readonly OperatorKey Key = OperatorKey.Create();
    private static readonly Id128 Signer = OperatorRoster.KeyOf(Key.PublicKey);

    private readonly Dictionary<NodeId, SimulatedStream> _streams = [];
    private readonly HashSet<Id128> _removed = [];
    private LeaseBook _leases = null!;
    private InfoTransaction? _sent,
        _wanted;
    private ulong _storeIds;

    public SimulatedFlock(int nodes)
    {
        Nodes = [.. Enumerable.Range(1, nodes).Select(number => new SimulatedNode(number))];
        ReplaceProctor();
    }

    public static Signatures Signatures { get; } = new(FlockId, RoleOf);

    public static Signatures SignaturesOn(SimulatedNode node) => new(FlockId, RoleOf) { Self = node.Id };

    /// <summary>While false, proctor's last write is delayed, and its later ones are lost.</summary>
    public bool IsStoreUp { get; set; } = true;

    /// <summary>Whether proctor finds out that a node without power is down. If not, it looks like a daemon that restarts.</summary>
    public bool ProbesMachines { get; set; }

    /// <summary>The nodes that have said goodbye.</summary>
    public List<NodeId> ShutDown { get; } = [];

    public List<SimulatedNode> Nodes { get; }

    public ProctorMachine Proctor { get; private set; } = null!;

    public SimulatedStore Store { get; private set; } = new();

    /// <summary>Of all shares and reports that have been sent.</summary>
    public long SentBytes { get; private set; }

    public Instant Now { get; private set; } = new(TimeSpan.TicksPerHour);

    /// <summary>Checked after every step.</summary>
    public Action Invariant { get; set; } = () => { };

    public PlacementState State => StateView.Of(Proctor.Snapshot, new StateRequest { IncludeAbsent = true });

    /// <summary>Of the service web1.</summary>
    public RolloutState Rollout => Proctor.Snapshot.Outcomes.GetValueOrDefault("web1")?.Rollout!;

    /// <summary>A statement for web1 with no absolute exec runs web1_1.</summary>
    public static ListBody Body(string text) =>
        new()
        {
            Version = ListFormat.Version,
            Name = "shop",
            Source = text,
            Artifacts = { ListFormat.ArtifactOf(Build(1)) },
        };

    /// <param name="program">How it behaves; see <see cref="SimulatedNode"/>.</param>
    public static MusterRecord Build(int version, string program = "web") =>
        new()
        {
            Horde = "mill",
            Api = "web1",
            Instance = $"web1_{version}",
            Checksum = $"sha256:{version:x64}",
            Exec = program,
        };

    /// <summary>Signs a list and its table.</summary>
    public static ListChange ChangeOf(IntentSnapshot intent, ListBody body, bool withTable = true)
    {
        var signed = Sign(ListFormat.Kind, body, key: null);
        return ListChange.Apply(intent, new Document(signed), withTable ? TableOf(signed) : null);
    }

    public static ServiceTable? TableOf(byte[] signed)
    {
        lock (KeyGate)
            return ServiceTables.Sign(Key.Signer, FlockId, signed);
    }

    public static byte[] Sign(string text, OperatorKey? key = null) => Sign(ListFormat.Kind, Body(text), key);

    /// <param name="template">The text of the template "t".</param>
    public void Apply(string text, string template) =>
        Write(
            IntentKeys.Lists + "shop",
            Sign(ListFormat.Kind, new ListBody(Body(text)) { Templates = { ["t"] = template } }, key: null)
        );

    /// <summary>Stores the list as <c>crux apply</c> does, but without asking proctor first.</summary>
    /// <param name="withTable">False as for a list that is too large for one.</param>
    public void Apply(string text, bool allowsStop = false, string name = "shop", bool withTable = true)
    {
        var change = ChangeOf(Proctor.Intent, new(Body(text)) { Name = name }, withTable);
        if (!change.ChangesNothing(Signatures))
            Commit(change.ToTransaction(allowsStop, default).Writes);
        else if (allowsStop)
            Commit([change.AllowStops()]);
    }

    /// <summary>What <c>crux apply</c> would be refused for.</summary>
    public StopReply Check(string text) =>
        Check(
            new StopQuery { Lists = { ChangeOf(Proctor.Intent, Body(text)).ChangedDocuments.Select(Document.BytesOf) } }
        );

    public StopReply Check(StopQuery query) =>
        StopCheck.Answer(query, Proctor.Snapshot.Situation, Proctor.Snapshot.Table);

    public PreviewReply Preview(PreviewRequest request) =>
        new PlanPreview(Proctor.Snapshot.Situation with { Catalog = Proctor.Catalog }, request).Compute();

    /// <summary>From now on the key is no operator's.</summary>
    public void RemoveOperator()
    {
        _removed.Add(Signer);
        Proctor.Take(Proctor.Intent, Now);
    }

    /// <summary>Replaces the store, as <c>crux info restore</c> does. A null backup gives the store of a second birth.</summary>
    public void Restore(InfoListing? backup, bool holds = false)
    {
        Store = new SimulatedStore(backup, backup is null ? 0 : Proctor.Intent.Generation + 1);
        if (holds)
            Store.Commit([
                new(IntentKeys.StoreHold, new HoldRecord { Version = 1, Cause = HoldCause.Restore }.ToByteArray()),
            ]);
        ReplaceProctor();
    }

    public void AllowStop(params string[] services) =>
        Commit([StopOrderRules.Write("test", new() { Services = { services } })]);

    public void ReleaseHold() => Commit([new(IntentKeys.NodeHold, null), new(IntentKeys.StoreHold, null)]);

    public void Update(int version, string program = "web") => Update(Build(version, program));

    public void Update(MusterRecord build, int newest = 1, string arch = "", OperatorKey? key = null) =>
        Write(
            IntentKeys.Updates + "web1",
            Sign(
                ListFormat.UpdateKind,
                new UpdateBody
                {
                    Version = 1,
                    List = Proctor.Catalog.Services["web1"].Listed.Sources.List!.Hash,
                    Artifact = new(ListFormat.ArtifactOf(build)) { Arch = arch },
                    Newest = $"web1_{newest}",
                },
                key
            )
        );

    public void Publish(MusterRecord build, OperatorKey? key = null) =>
        Write($"{IntentKeys.Muster}mill/web1/{build.Instance}", Sign(MusterRules.Kind, build, key));

    /// <param name="values">KEY=VALUE, separated by spaces.</param>
    public void SetManifest(string values, string app = "web1") =>
        Write(ManifestKeys.Current + "web1", ManifestOf(app, values).Value);

    /// <inheritdoc cref="SetManifest"/>
    public static InfoWrite ManifestOf(string app, string values)
    {
        var pairs = values.Split(' ').ToDictionary(it => it.Split('=')[0], it => it.Split('=')[1]);
        var body = new ManifestBody
        {
            App = app,
            Version = 1,
            Values = { pairs },
        };
        lock (KeyGate)
            return new(ManifestKeys.Current + app, Manifest.Sign(Key.Signer, FlockId, body).Raw.ToArray());
    }

    public string? Control(string action, string ifState = "")
    {
        var record = Proctor.Intent.Rollouts["web1"].Record!.Clone();
        var problem = record.Control(
            new ControlRequest
            {
                Service = "web1",
                Action = action,
                IfState = ifState,
            }
        );
        Write(IntentKeys.Rollouts + "web1", record.ToByteArray());
        return problem;
    }

    public void Write(string key, byte[]? value) => Commit([new(key, value)]);

    public void RunUntil(Func<bool> holds)
    {
        for (var limit = Now + TimeSpan.FromMinutes(10); !holds(); Run(StepLength.TotalSeconds))
            Assert.True(Now < limit, $"{State}");
    }

    /// <summary>Runs until proctor has taken every request, and the rollout of web1 is in this state.</summary>
    public void RunUntil(string state) =>
        RunUntil(() => Proctor.Snapshot.TakenRevision == Proctor.Intent.Revision && Rollout?.State == state);

    /// <summary>The version of each running process of web1, such as "1112".</summary>
    public string Versions =>
        string.Concat(Running("web1").Select(it => InstanceName.Parse(it.Status.Instance).Version).Order());

    /// <summary>Lets time pass without a step.</summary>
    public void Skip(TimeSpan time) => Now += time;

    public void ReplaceProctor() => Begin(default);

    public List<(SimulatedNode Node, InstanceStatus Status)> Running(string service) =>
        [
            .. Nodes.SelectMany(node =>
                node.Running.Where(status => ServiceNames.ApiOf(status.Instance) == service)
                    .Select(status => (node, status))
            ),
        ];

    public int Serving(string service) => Running(service).Count(it => it.Status.Phase == InstancePhase.Serving);

    public List<int> Pids(string service) => [.. Running(service).Select(it => it.Status.Pid).Order()];

    public string Where(string service) => string.Join(' ', Running(service).Select(it => it.Node.Name));

    /// <param name="delivers">Whether a node gets the share that is sent to it. One that doesn't loses its connection.</param>
    public void Run(double seconds, Func<SimulatedNode, bool>? delivers = null)
    {
        for (var end = Now + TimeSpan.FromSeconds(seconds); Now < end; Invariant())
        {
            Now += StepLength;
            var registry = Nodes.Where(node => node.IsConnected).SelectMany(node => node.Registered).ToList();
            foreach (var node in Nodes.Where(node => node is { IsConnected: true, IsReeveStuck: false }))
                node.Offers = registry;
            foreach (var node in Nodes)
                Report(node);
            Plan(delivers);
            _sent ??= _wanted;
            if (IsStoreUp && Interlocked.Exchange(ref _sent, null) is { } sent)
                CommitOrRefuse(sent);
        }
    }

    private void Report(SimulatedNode node)
    {
        if (node.IsPowered)
        {
            node.Step(Now);
            node.Disk.Step(Nodes);
        }
        if (node is not { IsPowered: true, IsConnected: true })
        {
            Disconnect(node.Id);
            return;
        }
        var isFirst = _streams.TryAdd(node.Id, new SimulatedStream());
        var report = node.Report(Now);
        if (isFirst || !report.SaysTheSameAs(_streams[node.Id].LastReport!))
        {
            SentBytes += _streams[node.Id].Carry(report);
            Proctor.Receive(node.Id, _streams[node.Id].LastReport!, isFirst, Now);
        }
        var planned = Proctor.Snapshot.Situation.Book.Nodes.GetValueOrDefault(node.Id);
        _leases
            .Grant(node.Id, report, planned, isFenced: true, Now)
            .ForEach(id => node.ExtendLease(id, Now + LeaseBook.Length));
    }

    private void Plan(Func<SimulatedNode, bool>? delivers)
    {
        var members = Nodes
            .Where(node => node.IsPowered && (node.IsConnected || node.IsStarting))
            .Select(node => node.Id)
            .ToList();
        if (Proctor.End is { } end)
            Begin(end);
        if (Proctor.Step(Now, members.Count, PresenceOf, ShutDown) is not { } step)
            return;
        _wanted = step.Transaction;
        if (step.Snapshot.IsFirstProctor)
            _leases.InheritNothing();
        foreach (var (id, share) in step.Shares)
        {
            var node = Nodes.Single(node => node.Id == id);
            if (delivers?.Invoke(node) == false)
            {
                Disconnect(id);
                continue;
            }
            SentBytes += _streams[id].Carry(share);
            Assert.True(
                node.TryTake(_streams[id].LastShare!, new(FlockId, PresentRoleOf) { Self = id }),
                "A dean refused a current share."
            );
        }

        Presence PresenceOf(NodeId id) =>
            members.Contains(id) ? Presence.Member
            : ProbesMachines && Nodes.Exists(node => node.Id == id && !node.IsPowered) ? Presence.Down
            : Presence.Gone;
    }

    private void Disconnect(NodeId node)
    {
        _streams.Remove(node);
        Proctor.Disconnected(node, Now);
    }

    private void Begin(TermEnd last)
    {
        var intent = IntentSnapshot.Of(Store.List());
        var raise = EpochRules.Raise(intent, last, ++_storeIds, UnixMsOf(Now)).Transaction;
        Assert.NotNull(
            Store.TryCommit(raise, out _) ?? Store.TryCommit(WritePlanner.FromReserve(raise, intent), out _)
        );
        Proctor = new ProctorMachine(IntentSnapshot.Of(Store.List()), new(FlockId, PresentRoleOf), Now, UnixMsOf);
        _leases = new LeaseBook(Proctor.Epoch, Now);
        _wanted = null;
        _streams.Clear();
    }

    private void CommitOrRefuse(InfoTransaction transaction)
    {
        if (Store.TryCommit(transaction, out var isFull) is { } batch)
            Proctor.Take(batch, Now);
        else if (isFull)
            Proctor.NoteRefusal(transaction, "The store is full.", Now);
    }

    private OperatorRole PresentRoleOf(Id128 signer) => _removed.Contains(signer) ? OperatorRole.None : RoleOf(signer);

    private static long UnixMsOf(Instant now) => now.Ticks / TimeSpan.TicksPerMillisecond;

    private static OperatorRole RoleOf(Id128 signer) => signer == Signer ? OperatorRole.Root : OperatorRole.None;

    public static byte[] Sign(string kind, IMessage body, OperatorKey? key)
    {
        lock (KeyGate)
            return SignedDocument.Sign((key ?? Key).Signer, kind, FlockId, body.ToByteArray());
    }

    public void Commit(IReadOnlyList<InfoWrite> writes) => Proctor.Take(Store.Commit(writes), Now);
}
