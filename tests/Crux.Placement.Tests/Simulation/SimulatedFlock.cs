using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Muster;
using Crux.Intent.Snapshots;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Node.Systems;
using Crux.Picket;
using Crux.Scheduling;
using Crux.Scheduling.Dean;
using Crux.Scheduling.Leases;
using Crux.Scheduling.Proctor;
using Crux.Store;
using Crux.Store.Manifests;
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

    private readonly Dictionary<string, long> _revisions = [];
    private InfoTransaction? _sent;

    public SimulatedFlock(int nodes)
    {
        Nodes = [.. Enumerable.Range(1, nodes).Select(number => new SimulatedNode(number))];
        Proctor = new ProctorMachine(1, new IntentSnapshot(), Signatures, Now, UnixMsOf);
    }

    public static Signatures Signatures { get; } = new(FlockId, RoleOf);

    public static Signatures SignaturesOn(SimulatedNode node) => new(FlockId, RoleOf) { Self = node.Id };

    /// <summary>While false, proctor's last write is delayed, and its later ones are lost.</summary>
    public bool IsStoreUp { get; set; } = true;

    public List<SimulatedNode> Nodes { get; }

    public ProctorMachine Proctor { get; private set; }

    public Instant Now { get; private set; } = new(TimeSpan.TicksPerHour);

    /// <summary>Checked after every step.</summary>
    public Action Invariant { get; set; } = () => { };

    public PlacementState State => StateView.Of(Proctor, new StateRequest(), Now);

    /// <summary>Of the service web1.</summary>
    public RolloutState Rollout => Proctor.Rollouts.StateOf("web1")!;

    /// <summary>A statement for web1 with no absolute exec runs web1_1.</summary>
    public static ListBody Body(string text) => new() { Version = ListFormat.Version, Name = "shop", Source = text, Artifacts = { ListFormat.ArtifactOf(Build(1)) } };

    /// <param name="program">How it behaves; see <see cref="SimulatedNode"/>.</param>
    public static MusterRecord Build(int version, string program = "web") => new() { Horde = "mill", Api = "web1", Instance = $"web1_{version}", Checksum = $"sha256:{version:x64}", Exec = program };

    public static byte[] Sign(string text, OperatorKey? key = null) => Sign(ListFormat.Kind, Body(text), key);

    /// <param name="template">The text of the template "t".</param>
    public void Apply(string text, string template) => Write(IntentKeys.Lists + "shop", Sign(ListFormat.Kind, new ListBody(Body(text)) { Templates = { ["t"] = template } }, key: null));

    public void Apply(string text) => Write(IntentKeys.Lists + "shop", Sign(text));

    public void Update(int version, string program = "web") => Update(Build(version, program));

    public void Update(MusterRecord build, int newest = 1, string arch = "", OperatorKey? key = null) => Write(IntentKeys.Updates + "web1", Sign(
        ListFormat.UpdateKind, new UpdateBody { Version = 1, List = Proctor.Intent.Lists["shop"].Document!.Hash, Artifact = new(ListFormat.ArtifactOf(build)) { Arch = arch }, Newest = $"web1_{newest}" }, key));

    public void Publish(MusterRecord build, OperatorKey? key = null) => Write($"{IntentKeys.Muster}mill/web1/{build.Instance}", Sign(MusterRules.Kind, build, key));

    /// <param name="values">KEY=VALUE, separated by spaces.</param>
    public void SetManifest(string values, string app = "web1")
    {
        lock (KeyGate)
            Write(ManifestKeys.Current + "web1", Manifest.Sign(Key, FlockId, new() { App = app, Version = 1, Values = { values.Split(' ').ToDictionary(it => it.Split('=')[0], it => it.Split('=')[1]) } }).Raw.ToArray());
    }

    public string? Control(string action)
    {
        var record = Proctor.Intent.Rollouts["web1"].Record!.Clone();
        var problem = record.Control(new ControlRequest { Service = "web1", Action = action });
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
    public void RunUntil(string state) => RunUntil(() => Proctor.TakenRevision == Proctor.Intent.Revision && Rollout.State == state);

    /// <summary>The version of each running process of web1, such as "1112".</summary>
    public string Versions => string.Concat(Running("web1").Select(it => InstanceName.Parse(it.Status.Instance).Version).Order());

    public void ReplaceProctor() => Proctor = new ProctorMachine(Proctor.Epoch + 1, Proctor.Intent, Signatures, Now, UnixMsOf);

    public List<(SimulatedNode Node, InstanceStatus Status)> Running(string service) =>
        [.. Nodes.SelectMany(node => node.Running.Where(status => ServiceNames.ApiOf(status.Instance) == service).Select(status => (node, status)))];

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
            {
                if (node.IsPowered)
                    node.Step(Now);
                if (node is { IsPowered: true, IsConnected: true })
                    Proctor.Receive(node.Id, node.Report(Now), Now).ForEach(id => node.ExtendLease(id, Now + LeaseBook.Length));
                else
                    Proctor.Disconnected(node.Id, Now);
            }
            var members = Nodes.Where(node => node.IsPowered && (node.IsConnected || node.IsStarting)).Select(node => node.Id).ToList();
            foreach (var (id, share) in Proctor.Step(Now, members.Count, members.Contains))
            {
                var node = Nodes.Single(node => node.Id == id);
                if (delivers?.Invoke(node) ?? true)
                    node.Dean.Share = (node.Dean.Share ?? new DeanShare(new StoredShare(), [])).Take(share, SignaturesOn(node)) ?? throw new InvalidOperationException("A dean refused a current share.");
                else
                    Proctor.Disconnected(id, Now);
            }
            _sent ??= Proctor.Transaction;
            if (IsStoreUp && Interlocked.Exchange(ref _sent, null) is { } sent && sent.Conditions.All(it => _revisions.GetValueOrDefault(it.Key) == it.Revision))
                Commit(sent.Writes);
        }
    }

    private static long UnixMsOf(Instant now) => now.Ticks / TimeSpan.TicksPerMillisecond;

    private static OperatorRole RoleOf(Id128 signer) => signer == Signer ? OperatorRole.Root : OperatorRole.None;

    public static byte[] Sign(string kind, IMessage body, OperatorKey? key)
    {
        lock (KeyGate)
            return SignedDocument.Sign(key ?? Key, kind, FlockId, body.ToByteArray());
    }

    private void Commit(IReadOnlyList<InfoWrite> writes)
    {
        Proctor.Intent = Proctor.Intent.After(new InfoBatch(Proctor.Intent.Revision + 1, writes));
        foreach (var write in writes)
            _revisions[write.Key] = write.Value is null ? 0 : Proctor.Intent.Revision;
    }
}
