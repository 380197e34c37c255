using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Crux.Intent.Hordes;
using Crux.Intent.Lists;
using Crux.Khan.Model;
using Crux.Store;
using Crux.Store.Manifests;
using Google.Protobuf;

namespace Crux.Intent.Snapshots;

/// <summary>What the operator has asked for, at one revision of group info. Immutable.</summary>
internal sealed record IntentSnapshot
{
    public long Revision { get; init; }

    public ImmutableSortedDictionary<string, AppliedList> Lists { get; init; } = ImmutableSortedDictionary.Create<string, AppliedList>(StringComparer.Ordinal);

    /// <summary>The names of the nodes to drain.</summary>
    public ImmutableSortedDictionary<NodeId, string> Drains { get; init; } = ImmutableSortedDictionary<NodeId, string>.Empty;

    public ImmutableDictionary<string, long> Restarts { get; init; } = [];

    /// <summary>By service.</summary>
    public ImmutableDictionary<string, Document> Updates { get; init; } = [];

    /// <summary>By service.</summary>
    public ImmutableDictionary<string, Document> Manifests { get; init; } = [];

    /// <summary>Muster's records by their key.</summary>
    public ImmutableDictionary<string, Document> Published { get; init; } = [];

    /// <summary>By service.</summary>
    public ImmutableDictionary<string, StoredRollout> Rollouts { get; init; } = [];

    /// <summary>By job. Nobody changes a record; one that can't be parsed is empty, and so has no known version.</summary>
    public ImmutableDictionary<string, JobRecord> Jobs { get; init; } = [];

    public ImmutableDictionary<string, long> JobRequests { get; init; } = [];

    /// <summary>By volume id, with the same rules as <see cref="Jobs"/>.</summary>
    public ImmutableDictionary<string, VolumeBinding> Volumes { get; init; } = [];

    /// <summary>By application, with the same rules as <see cref="Jobs"/>.</summary>
    public ImmutableDictionary<string, EnvoyRecord> Envoys { get; init; } = [];

    /// <summary>The applications whose envoy is skipped, and whether only for moves.</summary>
    public ImmutableDictionary<string, bool> Forced { get; init; } = [];

    /// <summary>What the rollouts refer to, by hash.</summary>
    public ImmutableDictionary<string, Document> Documents { get; init; } = [];

    /// <summary>The revision of <see cref="IntentKeys.RolloutsLock"/>.</summary>
    public long RolloutsLock { get; init; }

    /// <summary>The revision at which a rebalance was asked for; 0 if none is.</summary>
    public long Rebalance { get; init; }

    public ulong Epoch { get; init; }

    public HordeBook Hordes { get; init; } = HordeBook.Empty;

    /// <summary>The revision of <see cref="IntentKeys.ListsLock"/>.</summary>
    public long ListsLock { get; init; }

    /// <summary>As the lists alone describe them; <see cref="Catalog"/> has what runs. Applying refuses a second service of one name; should the store hold one all the same, the first counts.</summary>
    public IEnumerable<ListedService> Services => Lists.Values.SelectMany(list => list.Services).DistinctBy(service => service.Name);

    public static IntentSnapshot Of(InfoListing listing) =>
        listing.Entries.Aggregate(new IntentSnapshot(), (intent, entry) => intent.With(entry.Key, entry.Value.ToArray(), entry.Revision)) with { Revision = listing.Revision };

    public IntentSnapshot After(InfoBatch batch) => batch.Writes.Aggregate(this, (intent, write) => intent.With(write.Key, write.Value, batch.Revision)) with { Revision = batch.Revision };

    public IntentSnapshot With(AppliedList list) => this with { Lists = Lists.SetItem(list.Name, list) };

    /// <summary>A list's services with their present manifests.</summary>
    public IEnumerable<ListedService> Bound(AppliedList list) => list.Services.Select(service => service.With(artifact: null, Manifests.GetValueOrDefault(service.Name)));

    /// <summary>Why <paramref name="list"/> can't be applied with the manifests and the other lists; null if it can.</summary>
    public string? FindConflict(AppliedList list)
    {
        if (Bound(list).Select(service => service.Problem).OfType<string>().FirstOrDefault() is { } problem)
            return $"{problem}.";
        var names = list.Services.Select(service => service.Name).ToHashSet();
        if (Services.FirstOrDefault(service => service.List != list.Name && names.Contains(service.Name)) is { } taken)
            return $"The list '{taken.List}' already runs '{taken.Name}'. Change it there, or remove it from there first; 'crux lists {taken.List}' shows that list.";
        var all = With(list).Services.Where(service => service.Horde == list.Body.Horde).ToDictionary(service => service.Name);
        var statements = all.Values.Select(service => service.Statement).ToList();
        if (ServiceOrder.FindCycle(statements, service => all[service.Name].ReplacedAfter) is { } loop)
            return $"These services list each other's addresses in files, so each restart would cause the next: {string.Join(" -> ", loop)}. Give one 'on change signal HUP' or 'on change ignore'.";
        return ServiceOrder.FindCycle(statements) is { } cycle
            ? $"With the other lists, these services would depend on each other: {string.Join(" -> ", cycle)}. Remove one 'nodes', 'near' or 'after'."
            : null;
    }

    /// <summary>One warning for each service that a statement names and no list runs.</summary>
    public IEnumerable<string> FindDanglingNames(string horde = "")
    {
        var known = Services.Select(service => service.Name).ToHashSet();
        return
            from service in Services
            where service.Horde == horde
            from other in service.Statement.PlacedAfter().Union(service.Statement.After.Select(it => it.Service)).Union(service.Called).Append(service.Statement.Program.Envoy).OfType<string>()
            where !known.Contains(other) && !known.Contains(HordeNames.Qualify(horde, other))
            select $"'{service.Name}' of the list '{service.List}' depends on '{other}', which no list runs.";
    }

    /// <summary>One warning for each port of <c>uses</c> that another service has as a fixed port.</summary>
    public IEnumerable<string> FindPortClashes(string horde = "")
    {
        var owners = Services.SelectMany(service => service.Statement.Program.FixedPorts.Select(port => (port, service.Name))).ToLookup(it => it.port, it => it.Name);
        return
            from service in Services
            where service.Horde == horde
            from use in service.Statement.Program.Uses
            from owner in owners[use.Address.Port].Take(1)
            select $"'{service.Name}' uses {use.Address}, and {(ServiceNames.IsIn(horde, owner) ? $"'{owner}'" : "a service outside the horde")} has that port too. On a common node one of them may fail; give 'uses' another port.";
    }

    private IntentSnapshot With(string key, byte[]? value, long revision)
    {
        var name = key[(key.LastIndexOf('/') + 1)..];
        return key[..^name.Length] switch
        {
            IntentKeys.Lists => value is null ? this with { Lists = Lists.Remove(name) } : With(Named(new Document(value).List, name) with { Revision = revision }),
            IntentKeys.Drains when NodeId.TryParse(name, out var node) => this with { Drains = value is null ? Drains.Remove(node) : Drains.SetItem(node, Encoding.UTF8.GetString(value)) },
            IntentKeys.Restarts => this with { Restarts = value is null ? Restarts.Remove(name) : Restarts.SetItem(name, revision) },
            IntentKeys.Jobs => this with { Jobs = Set(Jobs, name, value, JobRecord.Parser) },
            IntentKeys.JobRequests => this with { JobRequests = value is null ? JobRequests.Remove(name) : JobRequests.SetItem(name, revision) },
            IntentKeys.Volumes => this with { Volumes = Set(Volumes, name, value, VolumeBinding.Parser) },
            IntentKeys.Envoys => this with { Envoys = Set(Envoys, name, value, EnvoyRecord.Parser) },
            IntentKeys.Forced => this with { Forced = value is null ? Forced.Remove(name) : Forced.SetItem(name, value.Length > 0) },
            IntentKeys.Updates => this with { Updates = Set(Updates, name, value) },
            IntentKeys.Documents => this with { Documents = Set(Documents, name, value) },
            IntentKeys.Rollouts => this with { Rollouts = value is null ? Rollouts.Remove(name) : Rollouts.SetItem(name, StoredRollout.Read(value, revision)) },
            ManifestKeys.Current => this with { Manifests = Set(Manifests, name, value) },
            _ when key.StartsWith(IntentKeys.Muster, StringComparison.Ordinal) => this with { Published = Set(Published, key, value) },
            _ when key.StartsWith(HordeKeys.Prefix, StringComparison.Ordinal) => this with { Hordes = Hordes.With(key, value, revision) },
            _ when key == IntentKeys.ListsLock => this with { ListsLock = value is null ? 0 : revision },
            _ when key == IntentKeys.RolloutsLock => this with { RolloutsLock = value is null ? 0 : revision },
            _ when key == IntentKeys.Rebalance => this with { Rebalance = value is null ? 0 : revision },
            _ when key == IntentKeys.Epoch => this with { Epoch = ulong.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var epoch) ? epoch : 0 },
            _ => this,
        };
    }

    private static ImmutableDictionary<string, Document> Set(ImmutableDictionary<string, Document> documents, string key, byte[]? value) =>
        value is null ? documents.Remove(key) : documents.SetItem(key, new Document(value));

    private static ImmutableDictionary<string, T> Set<T>(ImmutableDictionary<string, T> records, string key, byte[]? value, MessageParser<T> parser)
        where T : IMessage<T>, new()
    {
        try
        {
            return value is null ? records.Remove(key) : records.SetItem(key, parser.ParseFrom(value));
        }
        catch (InvalidProtocolBufferException)
        {
            return records.SetItem(key, new());
        }
    }

    private static AppliedList Named(AppliedList list, string name) =>
        list.Name == name ? list : list with { Name = name, Services = [], Problem = list.Problem ?? "it was signed under another name" };
}
