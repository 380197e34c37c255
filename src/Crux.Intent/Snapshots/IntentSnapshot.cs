using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Documents;
using Crux.Intent.Hordes;
using Crux.Intent.Lists;
using Google.Protobuf;

namespace Crux.Intent.Snapshots;

/// <summary>What operators have asked for, at one revision of group info. Immutable.</summary>
/// <remarks>Nobody changes a record. One that can't be parsed is empty, and so has no known version.</remarks>
public sealed record IntentSnapshot
{
    public long Revision { get; init; }

    /// <summary>The stored form of everything below.</summary>
    public ImmutableSortedDictionary<string, InfoEntry> Entries { get; private init; } = Maps.ByName<InfoEntry>();

    public ImmutableSortedDictionary<string, AppliedList> Lists { get; init; } = Maps.ByName<AppliedList>();

    /// <summary>The names of the nodes to drain.</summary>
    public ImmutableSortedDictionary<NodeId, string> Drains { get; init; } =
        ImmutableSortedDictionary<NodeId, string>.Empty;

    public ImmutableSortedDictionary<NodeId, ExpectedNode> Nodes { get; init; } = Maps.ByNode<ExpectedNode>();

    /// <summary>By service, the revision of its last restart.</summary>
    public ImmutableSortedDictionary<string, long> Restarts { get; init; } = Empty<long>();

    /// <summary>By service.</summary>
    public ImmutableSortedDictionary<string, Document> Updates { get; init; } = Maps.ByName<Document>();

    /// <summary>By service.</summary>
    public ImmutableSortedDictionary<string, Document> Manifests { get; init; } = Maps.ByName<Document>();

    /// <summary>Muster's records by their key.</summary>
    public ImmutableSortedDictionary<string, Document> Published { get; init; } = Maps.ByName<Document>();

    /// <summary>By service.</summary>
    public ImmutableSortedDictionary<string, StoredRollout> Rollouts { get; init; } = Maps.ByName<StoredRollout>();

    /// <summary>By service. <see cref="RevertsOf"/> also knows those of the services that run.</summary>
    public ImmutableSortedDictionary<string, RevertRecord> Reverts { get; init; } = Maps.ByName<RevertRecord>();

    /// <summary>By service.</summary>
    public ImmutableSortedDictionary<string, CountRecord> Counts { get; init; } = Maps.ByName<CountRecord>();

    /// <summary>By service.</summary>
    public ImmutableSortedDictionary<string, PlaceRecord> Places { get; init; } = Maps.ByName<PlaceRecord>();

    public ImmutableSortedDictionary<string, JobRecord> Jobs { get; init; } = Maps.ByName<JobRecord>();

    public ImmutableSortedDictionary<string, long> JobRequests { get; init; } = Empty<long>();

    /// <summary>By volume id.</summary>
    public ImmutableSortedDictionary<string, VolumeBinding> Volumes { get; init; } = Maps.ByName<VolumeBinding>();

    /// <summary>The ids of <see cref="Volumes"/> by service.</summary>
    public ImmutableSortedDictionary<string, ImmutableSortedSet<string>> VolumeIds { get; init; } =
        Maps.ByName<ImmutableSortedSet<string>>();

    /// <summary>By list.</summary>
    public ImmutableSortedDictionary<string, ListVolumes> ListVolumes { get; init; } = Maps.ByName<ListVolumes>();

    /// <summary>By the api in a folder's name, the keys of <see cref="ListVolumes"/> that have a volume there.</summary>
    public ImmutableSortedDictionary<string, ImmutableSortedSet<string>> ListsByFolder { get; init; } =
        Maps.ByName<ImmutableSortedSet<string>>();

    /// <summary>The nodes of writable mounts, by ids like those of volumes.</summary>
    public ImmutableSortedDictionary<string, VolumeBinding> Mounts { get; init; } = Maps.ByName<VolumeBinding>();

    /// <summary>By service.</summary>
    public ImmutableSortedDictionary<string, LastImage> LastImages { get; init; } = Maps.ByName<LastImage>();

    /// <summary>By api and index, as in <c>db1.0</c>.</summary>
    public ImmutableSortedDictionary<string, VolumeMove> Moves { get; init; } = Maps.ByName<VolumeMove>();

    /// <summary>By api and index.</summary>
    public ImmutableSortedDictionary<string, ReplicaSet> Replicas { get; init; } = Maps.ByName<ReplicaSet>();

    /// <summary>The keys of <see cref="Replicas"/>, by api.</summary>
    public ImmutableSortedDictionary<string, ImmutableSortedSet<string>> ReplicaOwners { get; init; } =
        Maps.ByName<ImmutableSortedSet<string>>();

    /// <summary>By application.</summary>
    public ImmutableSortedDictionary<string, EnvoyRecord> Envoys { get; init; } = Maps.ByName<EnvoyRecord>();

    /// <summary>The applications whose envoy is skipped, and whether only for moves.</summary>
    public ImmutableSortedDictionary<string, bool> Forced { get; init; } = Empty<bool>();

    /// <summary>What the rollouts refer to, by hash.</summary>
    public ImmutableSortedDictionary<string, Document> Documents { get; init; } = Maps.ByName<Document>();

    /// <summary>By their whole key.</summary>
    public ImmutableSortedDictionary<string, StopOrder> StopOrders { get; init; } = Maps.ByName<StopOrder>();

    public HordeBook Hordes { get; init; } = HordeBook.Empty;

    public ProctorRecord? Proctor { get; init; }

    public HoldRecord? NodeHold { get; init; }

    public HoldRecord? StoreHold { get; init; }

    public ulong Epoch { get; init; }

    public long ListsLock => RevisionOf(IntentKeys.ListsLock);

    /// <summary>The revision at which a rebalance was asked for; 0 if none is.</summary>
    public long Rebalance => RevisionOf(IntentKeys.Rebalance);

    /// <summary>0 for a flock's first store, and higher after each restore.</summary>
    public long Generation => Generations.GenerationOf(Revision);

    /// <summary>
    /// As the lists alone describe them; <see cref="Catalog"/> has what runs.
    /// Applying refuses a second service of one name; should the store hold one all the same, the first counts.
    /// </summary>
    public IEnumerable<ListedService> Services =>
        Lists.Values.SelectMany(list => list.Services).DistinctBy(service => service.Name);

    /// <summary>The list that has the flock's <c>ingress</c> statement; null if none has.</summary>
    public AppliedList? IngressList => Lists.Values.FirstOrDefault(list => list.Ingress is not null);

    public static IntentSnapshot Of(InfoListing listing) => new IntentSnapshot().UpdatedTo(listing);

    /// <summary>Whether a key is part of the intent.</summary>
    public static bool Covers(string key) =>
        key.StartsWith(IntentKeys.Prefix, StringComparison.Ordinal)
        || key.StartsWith(IntentKeys.Muster, StringComparison.Ordinal)
        || key.StartsWith(ManifestKeys.Current, StringComparison.Ordinal)
        || key == IntentKeys.Reserve;

    /// <summary>0 if the key does not exist.</summary>
    public long RevisionOf(string key) => Entries.GetValueOrDefault(key)?.Revision ?? 0;

    /// <summary>The binding of a volume or a mount, by its whole key; null for any other key.</summary>
    public VolumeBinding? FindBinding(string key) =>
        IntentKeys.Split(key) switch
        {
            (IntentKeys.Volumes, var id) => Volumes.GetValueOrDefault(id),
            (IntentKeys.Mounts, var id) => Mounts.GetValueOrDefault(id),
            _ => null,
        };

    /// <summary>Whether a key came from a backup, and has not been written since.</summary>
    public bool IsRestored(string key) =>
        RevisionOf(key) is > 0 and var revision && revision < Generations.FirstRevisionOf(Generation);

    /// <summary>Whether a service was restarted after an instance was assigned.</summary>
    /// <param name="known">The revision of the last restart at that time, which may be that of another store.</param>
    public bool HasRestarted(string service, long known) =>
        Restarts.TryGetValue(service, out var last)
        && (last > known || (last < known && !IsRestored(IntentKeys.Restarts + service)));

    /// <summary>The builds of a service that were reverted, also before it was deleted.</summary>
    public RevertRecord RevertsOf(string service) =>
        Rollouts.GetValueOrDefault(service)?.Record?.Reverts ?? Reverts.GetValueOrDefault(service) ?? new();

    /// <summary>The snapshot of a listing. Only what differs from this one is parsed.</summary>
    public IntentSnapshot UpdatedTo(InfoListing listing)
    {
        var present = listing.Entries.Select(entry => entry.Key).ToHashSet();
        var changed = listing.Entries.Where(entry => !Holds(entry)).Select(entry => (entry.Key, (InfoEntry?)entry));
        var removed = Entries.Keys.Where(key => !present.Contains(key)).Select(key => (key, default(InfoEntry)));
        return After(changed.Concat(removed), listing.Revision);
    }

    public IntentSnapshot After(InfoBatch batch) =>
        After(
            batch.Writes.Select(write =>
                (write.Key, write.Value is null ? null : new InfoEntry(write.Key, write.Value, batch.Revision))
            ),
            batch.Revision
        );

    public IntentSnapshot With(AppliedList list) => this with { Lists = Lists.SetItem(list.Name, list) };

    /// <summary>A list's services with their present manifests.</summary>
    public IEnumerable<ListedService> Bound(AppliedList list) =>
        list.Services.Select(service => service.WithPresent(artifact: null, Manifests));

    private static ImmutableSortedDictionary<string, T> Empty<T>() =>
        ImmutableSortedDictionary.Create<string, T>(StringComparer.Ordinal);

    private static ImmutableSortedDictionary<TKey, T> Set<TKey, T>(
        ImmutableSortedDictionary<TKey, T> values,
        TKey key,
        InfoEntry? entry,
        Func<InfoEntry, T> read
    )
        where TKey : notnull => entry is null ? values.Remove(key) : values.SetItem(key, read(entry));

    private static Document ReadDocument(InfoEntry entry) => new(entry.Value);

    private static T Parse<T>(InfoEntry entry)
        where T : IMessage<T>, new()
    {
        try
        {
            var message = new T();
            message.MergeFrom(entry.Value.Span);
            return message;
        }
        catch (InvalidProtocolBufferException)
        {
            return new T();
        }
    }

    private bool Holds(InfoEntry entry) =>
        Entries.GetValueOrDefault(entry.Key) is { } own
        && own.Revision == entry.Revision
        && own.Value.Span.SequenceEqual(entry.Value.Span);

    private IntentSnapshot After(IEnumerable<(string Key, InfoEntry? Entry)> changes, long revision)
    {
        var next = this with { Revision = revision };
        var lists = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var (key, entry) in changes.Where(change => Covers(change.Key)))
        {
            var (folder, name) = IntentKeys.Split(key);
            next = next.With(key, entry) with { Entries = Set(next.Entries, key, entry, it => it) };
            if (folder is IntentKeys.Lists or IntentKeys.Tables)
                lists.Add(name);
        }
        // After all changes, because a list is read together with its table.
        return lists.Aggregate(next, (snapshot, name) => snapshot.WithStoredList(name));
    }

    private IntentSnapshot WithStoredList(string name)
    {
        if (Entries.GetValueOrDefault(IntentKeys.Lists + name) is not { } entry)
            return this with { Lists = Lists.Remove(name) };
        var document = new Document(entry.Value);
        var table = Entries.GetValueOrDefault(IntentKeys.Tables + name) is { } stored
            ? Parse<ServiceTable>(stored)
            : null;
        var list = (table is null ? null : ServiceTables.Split(document, table, Lists.GetValueOrDefault(name)))
            ?? document.List;
        if (list.Name != name)
            list = list with
            {
                Name = name,
                Services = [],
                Table = null,
                Problem = list.Problem ?? "it was signed under another name",
            };
        return With(list with { Revision = entry.Revision });
    }

    private IntentSnapshot With(string key, InfoEntry? entry)
    {
        var (folder, name) = IntentKeys.Split(key);
        return folder switch
        {
            IntentKeys.Drains when NodeId.TryParse(name, out var node) => this with
            {
                Drains = Set(Drains, node, entry, it => Encoding.UTF8.GetString(it.Value.Span)),
            },
            IntentKeys.Nodes when NodeId.TryParse(name, out var node) => this with
            {
                Nodes = Set(Nodes, node, entry, Parse<ExpectedNode>),
            },
            IntentKeys.Restarts => this with { Restarts = Set(Restarts, name, entry, it => it.Revision) },
            IntentKeys.Counts => this with { Counts = Set(Counts, name, entry, Parse<CountRecord>) },
            IntentKeys.Places => this with { Places = Set(Places, name, entry, Parse<PlaceRecord>) },
            IntentKeys.Jobs => this with { Jobs = Set(Jobs, name, entry, Parse<JobRecord>) },
            IntentKeys.JobRequests => this with { JobRequests = Set(JobRequests, name, entry, it => it.Revision) },
            IntentKeys.Volumes => WithVolume(name, entry),
            IntentKeys.ListVolumes => WithListVolumes(name, entry),
            IntentKeys.Mounts => this with { Mounts = Set(Mounts, name, entry, Parse<VolumeBinding>) },
            IntentKeys.LastImages => this with { LastImages = Set(LastImages, name, entry, Parse<LastImage>) },
            IntentKeys.Moves => this with { Moves = Set(Moves, name, entry, Parse<VolumeMove>) },
            IntentKeys.Replicas => WithReplicas(name, entry),
            IntentKeys.Envoys => this with { Envoys = Set(Envoys, name, entry, Parse<EnvoyRecord>) },
            IntentKeys.Forced => this with { Forced = Set(Forced, name, entry, it => it.Value.Length > 0) },
            IntentKeys.Updates => this with { Updates = Set(Updates, name, entry, ReadDocument) },
            IntentKeys.Documents => this with { Documents = Set(Documents, name, entry, ReadDocument) },
            IntentKeys.Rollouts => this with { Rollouts = Set(Rollouts, name, entry, StoredRollout.Read) },
            IntentKeys.Reverts => this with { Reverts = Set(Reverts, name, entry, Parse<RevertRecord>) },
            IntentKeys.StopOrders => this with { StopOrders = Set(StopOrders, key, entry, Parse<StopOrder>) },
            ManifestKeys.Current => this with { Manifests = Set(Manifests, name, entry, ReadDocument) },
            _ when key.StartsWith(IntentKeys.Muster, StringComparison.Ordinal) => this with
            {
                Published = Set(Published, key, entry, ReadDocument),
            },
            _ when key.StartsWith(HordeKeys.Prefix, StringComparison.Ordinal) => this with
            {
                Hordes = Hordes.With(key, entry?.Value.ToArray(), entry?.Revision ?? 0),
            },
            _ => WithSingle(key, entry),
        };
    }

    private IntentSnapshot WithSingle(string key, InfoEntry? entry) =>
        key switch
        {
            IntentKeys.Proctor => this with { Proctor = entry is null ? null : Parse<ProctorRecord>(entry) },
            IntentKeys.NodeHold => this with { NodeHold = entry is null ? null : Parse<HoldRecord>(entry) },
            IntentKeys.StoreHold => this with { StoreHold = entry is null ? null : Parse<HoldRecord>(entry) },
            IntentKeys.Epoch => this with { Epoch = ParseEpoch(entry?.Value ?? default) },
            _ => this,
        };

    private static ulong ParseEpoch(ReadOnlyMemory<byte> digits) =>
        ulong.TryParse(digits.Span, NumberStyles.None, CultureInfo.InvariantCulture, out var epoch) ? epoch : 0;

    private IntentSnapshot WithVolume(string name, InfoEntry? entry)
    {
        var next = this with { Volumes = Set(Volumes, name, entry, Parse<VolumeBinding>) };
        return VolumeId.TryParse(name, out var id)
            ? next with
            {
                VolumeIds = Index(VolumeIds, id.Service, name, isIn: entry is not null),
            }
            : next;
    }

    private IntentSnapshot WithReplicas(string owner, InfoEntry? entry) =>
        VolumeId.In(owner, "any").Service is { } api
            ? this with
            {
                Replicas = Set(Replicas, owner, entry, Parse<ReplicaSet>),
                ReplicaOwners = Index(ReplicaOwners, api, owner, isIn: entry is not null),
            }
            : this;

    private IntentSnapshot WithListVolumes(string list, InfoEntry? entry)
    {
        var records = Set(ListVolumes, list, entry, Parse<ListVolumes>);
        var index = ApisIn(ListVolumes).Aggregate(ListsByFolder, (sets, api) => Index(sets, api, list, isIn: false));
        return this with
        {
            ListVolumes = records,
            ListsByFolder = ApisIn(records).Aggregate(index, (sets, api) => Index(sets, api, list, isIn: true)),
        };

        IEnumerable<string> ApisIn(ImmutableSortedDictionary<string, ListVolumes> all) =>
            (all.GetValueOrDefault(list)?.Volumes ?? []).Select(volume => volume.Id.Service).OfType<string>();
    }

    private static ImmutableSortedDictionary<string, ImmutableSortedSet<string>> Index(
        ImmutableSortedDictionary<string, ImmutableSortedSet<string>> sets,
        string key,
        string value,
        bool isIn
    )
    {
        var set = sets.GetValueOrDefault(key) ?? ImmutableSortedSet.Create<string>(StringComparer.Ordinal);
        set = isIn ? set.Add(value) : set.Remove(value);
        return set.IsEmpty ? sets.Remove(key) : sets.SetItem(key, set);
    }
}
