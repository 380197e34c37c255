using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Envoys;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Proctor;

/// <summary>Makes a share for each node whose share may have changed.</summary>
internal sealed class ShareComposer(ulong epoch)
{
    /// <summary>
    /// Signed documents in one share, well below a dean's limit for a message. Further assignments wait until it has accepted these.
    /// </summary>
    private const int MaxDocumentBytes = 2 << 20;

    private readonly Dictionary<NodeId, SortedDictionary<string, Duties>> _duties = [];

    /// <summary>What each node was last sent. A node stays here when it is lost.</summary>
    private readonly Dictionary<NodeId, Duties> _sent = [];
    private readonly SortedSet<NodeId> _changed = [],
        _connected = [],
        _toCompare = [],
        _withheld = [];
    private readonly ShadowingNames _shadowing = new();
    private readonly ListedNames _listed = new();
    private ulong _generation;
    private Instant _nextShares = Instant.Zero;

    /// <summary>When the shares are due that <see cref="Compose"/> has put off.</summary>
    public Instant Due { get; private set; } = Instant.Never;

    public IngressNodes Ingress { get; } = new();

    /// <summary>Whether this proctor has ever sent the node a share.</summary>
    public bool HasSentTo(NodeId node) => _sent.ContainsKey(node);

    /// <summary>The services that have asked something of a node.</summary>
    public IEnumerable<string> ServicesWithDutiesOn(NodeId node) =>
        _duties.GetValueOrDefault(node)?.Keys.AsEnumerable() ?? [];

    /// <summary>Call it when the node's assignments have changed.</summary>
    public void MarkChanged(NodeId node) => _changed.Add(node);

    /// <summary>Call it when the node has a new stream, since it may have missed the last share.</summary>
    public void MarkConnected(NodeId node) => _connected.Add(node);

    /// <summary>Call it when the node has reported something new.</summary>
    public void MarkReported(NodeId node)
    {
        if (_withheld.Remove(node))
            _changed.Add(node);
    }

    /// <summary>Call it after each step of a service.</summary>
    public void Take(ServiceOutcome? before, ServiceOutcome after, NodeBook book)
    {
        foreach (var node in (before?.Duties.Keys ?? []).Where(node => !after.Duties.ContainsKey(node)))
        {
            _duties[node].Remove(after.Name);
            _toCompare.Add(node);
        }
        foreach (
            var (node, duties) in after.Duties.Where(it => !it.Value.Equals(before?.Duties.GetValueOrDefault(it.Key)))
        )
        {
            _duties.TryAdd(node, new(StringComparer.Ordinal));
            _duties[node][after.Name] = duties;
            _toCompare.Add(node);
        }
        // Every change of the intent that concerns the service makes new versions, the values of its envoy included.
        if (!ReferenceEquals(before?.Versions, after.Versions))
            _toCompare.UnionWith(book.RecordsOf(after.Name).Select(record => record.Node));
    }

    /// <summary>Has every node sent its share again.</summary>
    public void ReviewAll(NodeBook book) => _connected.UnionWith(book.Nodes.Keys);

    /// <param name="isStale">Whether something has changed about a service since its last step.</param>
    public List<(NodeId Node, Share Share)> Compose(
        Situation situation,
        IReadOnlyList<PlanNode> nodes,
        Func<string, bool> isStale
    )
    {
        _toCompare.UnionWith(Ingress.Update(situation, nodes));
        if (_shadowing.Update(situation.Catalog) | _listed.Update(situation.Intent))
            _toCompare.UnionWith(situation.Book.Nodes.Keys);
        var isPutOff = situation.Now < _nextShares;
        Due = isPutOff && _changed.Count + _connected.Count + _toCompare.Count > 0 ? _nextShares : Instant.Never;
        if (isPutOff)
            return [];

        // The files and the values of a store in doubt may be older than those that a node has, so it keeps its share if it can.
        var others = _connected.Union(_toCompare);
        var due = _changed.Union(
            situation.Restraint == Restraint.StoreInDoubt ? others.Where(id => MayBecomeIngress(id, situation)) : others
        );
        var shares = new List<(NodeId, Share)>();
        var delayed = new List<NodeId>();
        foreach (
            var node in due.Select(situation.Book.Nodes.GetValueOrDefault)
                .OfType<NodeRecord>()
                .Where(node => node.AwaySince is null)
        )
        {
            // With any share, a restarted dean starts the jobs on its disk. They may have finished elsewhere, which only their step shows.
            if (
                node.Report.Restarted
                && node.Assigned.Any(instance => instance.Assignment!.Run != 0 && isStale(instance.Service))
            )
            {
                delayed.Add(node.Id);
                continue;
            }
            var duties = DutiesOf(node, situation);
            if (
                !_changed.Contains(node.Id)
                && !_connected.Contains(node.Id)
                && duties.Equals(_sent.GetValueOrDefault(node.Id))
            )
                continue;
            _sent[node.Id] = duties;
            shares.Add((node.Id, ShareOf(node, duties, situation.Catalog)));
        }
        _changed.Clear();
        _connected.Clear();
        _toCompare.Clear();
        _changed.UnionWith(delayed);
        _nextShares = Pace.AfterShares(situation.Now, shares.Count);
        return shares;
    }

    private static IEnumerable<string> Checksums(IEnumerable<string> all) =>
        all.Where(sum => sum.Length > 0).Distinct().Order(StringComparer.Ordinal);

    private static IEnumerable<ListedService> VersionsOf(string service, Catalog catalog) =>
        catalog.Services.GetValueOrDefault(service)?.Runnable ?? [];

    // The version whose documents the dean needs for an instance; null if it needs none.
    private static ListedService? FindNeeded(InstanceRecord instance, Duties duties, Catalog catalog)
    {
        var digest = instance.Assignment!.Digest;
        var hasFiles =
            !duties.FilesDigests.TryGetValue(digest, out var files) || files == instance.Report?.Status.FilesDigest;
        var isAccepted = instance.Report?.Assignment is not null;
        return isAccepted && hasFiles
            ? null
            : VersionsOf(instance.Service, catalog).FirstOrDefault(version => version.Digest == digest);
    }

    // As in a restored site. Such a node has no newer share to lose.
    private bool MayBecomeIngress(NodeId id, Situation situation) =>
        Ingress.Chosen?.Contains(id) == true
        && (
            _sent.TryGetValue(id, out var sent)
                ? sent.Ingress != IngressDuty.Serve
                : situation.Book.Nodes.GetValueOrDefault(id)?.Instances.Count == 0
        );

    private Duties DutiesOf(NodeRecord node, Situation situation)
    {
        var services = node.Assigned.Select(instance => instance.Service).Distinct().ToList();
        var versions = services.SelectMany(service => VersionsOf(service, situation.Catalog)).ToList();
        var asked = _duties.GetValueOrDefault(node.Id)?.Values.AsEnumerable() ?? [];
        var duties = new Duties
        {
            Traffic =
            {
                node
                    .Assigned.Where(instance => instance.Traffic is not null)
                    .ToDictionary(it => it.Id, it => it.Traffic),
            },
            Watch = { asked.SelectMany(it => it.Watch) },
            Fetch = { Checksums(asked.SelectMany(it => it.Fetch)) },
            Prepare = { asked.SelectMany(it => it.Prepare).ToDictionary() },
            Unpack = { asked.SelectMany(it => it.Unpack).ToDictionary() },
            Survey = { asked.SelectMany(it => it.Survey).Distinct() },
            Discard = { asked.SelectMany(it => it.Discard) },
            Moves = { asked.SelectMany(it => it.Moves) },
            Replicas = { asked.SelectMany(it => it.Replicas) },
            Keep = { Checksums(versions.SelectMany(version => version.Checksums)) },
            Shadowing = { _shadowing.All },
        };
        if (_listed.All.Count > 0 && node.Assigned.Any(instance => instance.Assignment!.FixedPorts.Count > 0))
            duties.Listed.AddRange(_listed.All);
        if (Ingress.Chosen is { } ingress && (ingress.Contains(node.Id) || !Ingress.OnlyAdds))
            duties.Ingress = ingress.Contains(node.Id) ? IngressDuty.Serve : IngressDuty.None;
        // A node of the last release that comes back can't read such a list, and would serve its old routes without their guards.
        var isOld = node.Report.Level is > 0 and < Contracts.ProtocolVersion.Current;
        if (isOld && situation.Intent.Lists.Values.Any(list => list.HasGuards))
            duties.Ingress = IngressDuty.None;
        foreach (var service in services)
        {
            if (
                VersionsOf(service, situation.Catalog).FirstOrDefault()?.Statement.Program is
                { Load.CpuPercent: > 0 } program
            )
                duties.CpuTargets[service] = program.CpuMillis * program.Load.CpuPercent / 100;
            foreach (var (key, value) in situation.Intent.Envoys.GetValueOrDefault(service)?.Values ?? [])
                duties.EnvoyValues[EnvoyValues.KeyOf(service, key)] = value;
        }
        foreach (
            var version in versions.Where(it =>
                it.FilesDigest.Length > 0 && situation.Restraint != Restraint.StoreInDoubt
            )
        )
            duties.FilesDigests.TryAdd(version.Digest, version.FilesDigest);
        return duties;
    }

    private Share ShareOf(NodeRecord node, Duties duties, Catalog catalog)
    {
        var share = new Share
        {
            Epoch = epoch,
            Generation = ++_generation,
            StoreId = catalog.Intent.Proctor?.StoreId ?? 0,
            Duties = duties,
        };
        var documents = new ShareDocuments(MaxDocumentBytes);
        // The oldest first, so that a later share never leaves out what an earlier one had.
        foreach (var instance in node.Assigned.OrderBy(it => (it.Assignment!.Epoch, it.Assignment.Serial)))
        {
            var fits = FindNeeded(instance, duties, catalog) is not { } needed || documents.TryAdd(needed);
            if (fits || instance.Report?.Assignment is not null)
                share.Assignments.Add(instance.Assignment);
            if (!fits)
                _withheld.Add(node.Id);
        }
        documents.AddTo(share, catalog.Intent.Hordes, node.Id);
        return share;
    }
}
