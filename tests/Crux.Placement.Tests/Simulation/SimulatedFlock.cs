using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Node.Systems;
using Crux.Picket;
using Crux.Placement.Dean;
using Crux.Placement.Lists;
using Crux.Placement.Proctor;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Placement.Tests.Simulation;

/// <summary>The real proctor and deans on virtual time. A message arrives in the step in which it is sent, or never.</summary>
internal sealed class SimulatedFlock
{
    private const string FlockId = "tests/mill";

    private static readonly TimeSpan StepLength = TimeSpan.FromMilliseconds(500);
    private static readonly Lock KeyGate = new();
    private static readonly OperatorKey Key = OperatorKey.Create();

    public SimulatedFlock(int nodes)
    {
        Nodes = [.. Enumerable.Range(1, nodes).Select(number => new SimulatedNode(number))];
        Proctor = new ProctorMachine(1, new Intent(), Now);
    }

    public List<SimulatedNode> Nodes { get; }

    public ProctorMachine Proctor { get; private set; }

    public Instant Now { get; private set; } = new(TimeSpan.TicksPerHour);

    /// <summary>Checked after every step.</summary>
    public Action Invariant { get; set; } = () => { };

    public PlacementState State => StateView.Of(Proctor, new StateRequest(), Now);

    public static ListBody Body(string text) => new() { Version = ListFormat.Version, Name = "shop", Source = text };

    public static byte[] Sign(string text, OperatorKey? key = null)
    {
        lock (KeyGate)
            return SignedDocument.Sign(key ?? Key, ListFormat.Kind, FlockId, Body(text).ToByteArray());
    }

    public static string? FindProblem(AppliedList list)
    {
        lock (KeyGate)
            return list.FindProblem(FlockId, signer => signer == OperatorRoster.KeyOf(Key.PublicKey) ? OperatorRole.Root : OperatorRole.None);
    }

    public void Apply(string text) => Write(IntentKeys.Lists + "shop", Sign(text));

    public void Write(string key, byte[]? value) => Proctor.Intent = Proctor.Intent.After(new InfoBatch(Proctor.Intent.Revision + 1, [new(key, value)]));

    public void ReplaceProctor() => Proctor = new ProctorMachine(Proctor.Epoch + 1, Proctor.Intent, Now);

    public List<(SimulatedNode Node, InstanceStatus Status)> Running(string service) =>
        [.. Nodes.SelectMany(node => node.Running.Where(status => InstanceStates.ApiOf(status.Instance) == service).Select(status => (node, status)))];

    public int Serving(string service) => Running(service).Count(it => it.Status.Phase == InstancePhase.Serving);

    public List<int> Pids(string service) => [.. Running(service).Select(it => it.Status.Pid).Order()];

    public string Where(string service) => string.Join(' ', Running(service).Select(it => it.Node.Name));

    /// <param name="delivers">Whether a node gets the share that is sent to it. One that doesn't loses its connection.</param>
    public void Run(double seconds, Func<SimulatedNode, bool>? delivers = null)
    {
        for (var end = Now + TimeSpan.FromSeconds(seconds); Now < end; Invariant())
        {
            Now += StepLength;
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
                    node.Dean.Share = (node.Dean.Share ?? new DeanShare(new StoredShare(), [])).Take(share, FindProblem) ?? throw new InvalidOperationException("A dean refused a current share.");
                else
                    Proctor.Disconnected(id, Now);
            }
        }
    }
}
