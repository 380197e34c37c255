using System.Collections.Concurrent;
using System.Collections.Immutable;
using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Documents;
using Crux.Intent.Lists;

namespace Crux.Intent.Snapshots;

/// <summary>The versions of every service at one revision of group info. Immutable.</summary>
public sealed record Catalog
{
    /// <summary>Whether two lists run a service of the same name, which only a damaged store has.</summary>
    private readonly bool _hasRepeatedNames;

    public Catalog(IntentSnapshot intent, Signatures signatures)
    {
        Intent = intent;
        Signatures = signatures.With(intent.Hordes);
        var resolver = new VersionResolver(intent, Signatures);
        Services = Maps.ByName<ServiceVersions>()
            .AddRange(intent.Services.Select(it => KeyValuePair.Create(it.Name, resolver.VersionsOf(it))));
        _hasRepeatedNames = intent.Lists.Values.Sum(list => list.Services.Count) > Services.Count;
    }

    public IntentSnapshot Intent { get; private init; }

    /// <summary>With the hordes of <see cref="Intent"/>.</summary>
    public Signatures Signatures { get; }

    public ImmutableSortedDictionary<string, ServiceVersions> Services { get; private init; }

    /// <summary>What should run.</summary>
    public IEnumerable<ListedService> Effective =>
        Services.Values.Select(service => service.Effective).OfType<ListedService>();

    /// <summary>Like <see cref="Services"/>, but also with the versions in hordes that can't be trusted now. Their files and secrets must stay.</summary>
    public IEnumerable<ServiceVersions> Stored => Services.Values.Select(service => service.Untrusted ?? service);

    /// <summary>By list, those that have been asked for.</summary>
    private ConcurrentDictionary<string, ListStorage> Storage { get; init; } = [];

    public ListStorage StorageOf(string list) =>
        Storage.GetOrAdd(list, _ => StorageOf(Intent.Lists.GetValueOrDefault(list)));

    /// <summary>The same for a list that need not be stored.</summary>
    public ListStorage StorageOf(AppliedList? list) =>
        ListStorage.Of(Intent, list, name => Services.GetValueOrDefault(name)?.Effective);

    /// <summary>The named volumes that a folder moves with; null if it moves alone.</summary>
    public VolumeGroup? GroupAt(string owner)
    {
        var api = VolumeId.In(owner, "any").Service ?? "";
        return Intent
            .ListsByFolder.GetValueOrDefault(api, [])
            .Append(Services.GetValueOrDefault(api)?.Listed.List)
            .OfType<string>()
            .Select(list => StorageOf(list).GroupAt(owner))
            .FirstOrDefault(group => group is not null);
    }

    /// <summary>The groups that have a named volume in a folder of this api.</summary>
    public IEnumerable<VolumeGroup> GroupsAt(string api) =>
        Intent
            .ListsByFolder.GetValueOrDefault(api, [])
            .SelectMany(list => StorageOf(list).Groups)
            .Where(group => group.Uses.Any(use => use.Id.Service == api));

    /// <summary>The catalog after a change of group info. It looks only at the services that the change concerns.</summary>
    /// <param name="touched">Their names, which may include services that no list has; null if the change concerns all.</param>
    public Catalog After(InfoBatch batch, out SortedSet<string>? touched)
    {
        var intent = Intent.After(batch);
        touched = null;
        if (intent.Hordes != Intent.Hordes || (_hasRepeatedNames && intent.Lists != Intent.Lists))
            return new Catalog(intent, Signatures);

        var names = new SortedSet<string>(
            batch.Writes.SelectMany(write => ServicesOf(write.Key)),
            StringComparer.Ordinal
        );
        names.UnionWith(
            batch.Writes.SelectMany(write => ReadersOf(write.Key, Intent).Concat(ReadersOf(write.Key, intent)))
        );
        var listed = new Dictionary<string, ListedService?>();
        var lists = batch
            .Writes.Select(write => IntentKeys.Split(write.Key))
            .Where(key => key.Folder is IntentKeys.Lists or IntentKeys.Tables);
        foreach (var list in lists.Select(key => key.Name).Distinct())
        {
            if (!TryCompare(Intent.Lists.GetValueOrDefault(list), intent.Lists.GetValueOrDefault(list), listed))
                return new Catalog(intent, Signatures);
        }
        names.UnionWith(listed.Keys);
        // A sidecar's mounts bind its main service.
        var sidecars = listed
            .Values.Select(it => it?.Statement.Program)
            .Where(it => it is { Beside: not null } and ({ HasStorage: true } or { NamedVolumes.Count: > 0 }));
        names.UnionWith(sidecars.Select(it => it!.Beside!));

        var resolver = new VersionResolver(intent, Signatures);
        var services = Services.ToBuilder();
        foreach (var name in names)
        {
            if (listed.GetValueOrDefault(name, Services.GetValueOrDefault(name)?.Listed) is { } service)
                services[name] = resolver.VersionsOf(service);
            else
                services.Remove(name);
        }
        var next = this with { Intent = intent, Services = services.ToImmutable(), Storage = [] };
        var recorded = batch
            .Writes.Select(write => IntentKeys.Split(write.Key))
            .Where(it => it.Folder == IntentKeys.ListVolumes);
        names.UnionWith(recorded.SelectMany(it => next.StorageOf(it.Name).Groups).SelectMany(group => group.Names));
        // A job's data may be restored, or come into use again, without a change of the job or of what it comes directly after.
        if (batch.Writes.Any(write => intent.FindBinding(write.Key)?.RestoredAt > 0) || lists.Any())
            names.UnionWith(OnceJobsOnRestoredData(intent));
        // The size of a folder changes without a new version of any service, and the folder may be named after none.
        var resized = lists
            .Select(key => key.Name)
            .Where(list => HasReplicas(Intent, list) || HasReplicas(intent, list));
        names.UnionWith(resized.SelectMany(list => next.StorageOf(list).Groups).SelectMany(group => group.Names));
        touched = names;
        return next;
    }

    /// <summary>For trying a list that comes with new manifests: it is bound to these, and what runs stays as it is.</summary>
    public Catalog WithManifests(IEnumerable<Document> manifests) =>
        this with
        {
            Intent = Intent.WithManifests(manifests),
            Storage = [],
        };

    /// <summary>The same for a list that comes with changes to its jobs.</summary>
    public Catalog WithJobs(IReadOnlyList<InfoWrite> writes) =>
        writes.Count == 0 ? this : this with { Intent = Intent.After(new InfoBatch(Intent.Revision + 1, writes)) };

    /// <summary>A document that a service's request or any rollout has.</summary>
    public Document? Find(ServiceVersions service, string hash) =>
        new VersionResolver(Intent, Signatures).Find(service.Requested, hash);

    /// <summary>Another version of a service; null if a document is missing or can't be read.</summary>
    public ListedService? Resolve(ServiceVersions service, Release? release) =>
        new VersionResolver(Intent, Signatures).Resolve(service.Requested, release);

    private static IEnumerable<string> OnceJobsOnRestoredData(IntentSnapshot intent)
    {
        var newest = intent.Volumes.Values.Concat(intent.Mounts.Values).Select(it => it.RestoredAt).Append(0).Max();
        return intent.Jobs.Where(it => it.Value.Schedule == "" && it.Value.RestoredAt < newest).Select(it => it.Key);
    }

    private static bool HasReplicas(IntentSnapshot intent, string list) =>
        intent.Lists.GetValueOrDefault(list) is { WithReplicas.Count: > 0 };

    private static IEnumerable<string> ServicesOf(string key) =>
        IntentKeys.Split(key) switch
        {
            (
                IntentKeys.Restarts
                    or IntentKeys.Updates
                    or IntentKeys.Rollouts
                    or IntentKeys.Jobs
                    or IntentKeys.JobRequests,
                var name
            ) => [name],
            (IntentKeys.Envoys or IntentKeys.Forced or IntentKeys.Places or ManifestKeys.Current, var name) => [name],
            (IntentKeys.Volumes or IntentKeys.Mounts, var name) => VolumeId.TryParse(name, out var id)
                ? [id.Service]
                : [],
            (IntentKeys.Moves or IntentKeys.Replicas, var name) => VolumeId.TryParse($"{name}.any", out var id)
                ? [id.Service]
                : [],
            // The horde may be the flock's own group.
            _ when key.StartsWith(IntentKeys.Muster, StringComparison.Ordinal)
                    && key.Split('/') is [_, _, var horde, var api, _] => [api, HordeNames.Qualify(horde, api)],
            _ => [],
        };

    // No other service depends on a manifest: one without permission never has it among its sources.
    private static IEnumerable<string> ReadersOf(string key, IntentSnapshot intent) =>
        IntentKeys.Split(key) is (ManifestKeys.Current, var app)
            ? intent.Manifests.GetValueOrDefault(app)?.Manifest?.AllowedServices ?? []
            : [];

    // Adds the services that differ, with null for a dropped one. False if more than these may be concerned.
    private bool TryCompare(AppliedList? before, AppliedList? after, Dictionary<string, ListedService?> listed)
    {
        // The instances of a list that can't be read belong to no known service.
        if (before?.Problem is not null || after?.Problem is not null)
            return false;
        var dropped = (before?.Services ?? []).Select(service => service.Name).ToHashSet();
        foreach (var service in after?.Services ?? [])
        {
            var known = Services.GetValueOrDefault(service.Name)?.Listed;
            if (!dropped.Remove(service.Name) && (known is not null || listed.ContainsKey(service.Name)))
                return false;
            // An update may be tied to the whole list, which has changed even if this service has not.
            if (!ReferenceEquals(known, service) || Intent.Updates.ContainsKey(service.Name))
                listed[service.Name] = service;
        }
        foreach (var name in dropped)
            listed[name] = null;
        return true;
    }
}
