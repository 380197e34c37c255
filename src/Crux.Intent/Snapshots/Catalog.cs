using Crux.Intent.Lists;

namespace Crux.Intent.Snapshots;

/// <summary>The versions of every service at one revision of group info. Immutable.</summary>
internal sealed class Catalog
{
    private readonly Dictionary<string, Document> _requested = [];
    private readonly List<ServiceVersions> _stored = [];

    public Catalog(IntentSnapshot intent, Signatures signatures)
    {
        (Intent, Signatures) = (intent, signatures.With(intent.Hordes));
        var published = intent.Published.Values.ToLookup(document => document.Published is { } record ? (Signatures.HordeOf(record), record.Api) : default);
        foreach (var listed in intent.Services)
        {
            var requested = listed.With(ChooseArtifact(listed, published[(listed.Horde, HordeNames.LocalOf(listed.Name))]), intent.Manifests.GetValueOrDefault(listed.Name));
            foreach (var document in requested.Sources.All)
                _requested[document.Hash] = document;
            // A job has no rollout: each run uses what is requested.
            var stored = listed.IsJob ? null : intent.Rollouts.GetValueOrDefault(listed.Name);
            var effective = stored is null ? requested : Resolve(listed.Name, stored.Record?.Effective);
            var versions = new ServiceVersions(requested, stored?.Record, Usable(effective), Usable(Resolve(listed.Name, stored?.Record?.Previous)));
            // The instances of a horde whose records can't be trusted are left as they are.
            Services[listed.Name] = Signatures.Hordes.FindProblem(listed.Horde) is null ? versions : versions with { Effective = null, Previous = null };
            _stored.Add(versions);
        }

        static ListedService? Usable(ListedService? service) => service is { Problem: null } ? service : null;
    }

    public IntentSnapshot Intent { get; }

    /// <summary>With the hordes of <see cref="Intent"/>.</summary>
    public Signatures Signatures { get; }

    public SortedDictionary<string, ServiceVersions> Services { get; } = new(StringComparer.Ordinal);

    /// <summary>What should run.</summary>
    public IEnumerable<ListedService> Effective => Services.Values.Select(service => service.Effective).OfType<ListedService>();

    /// <summary>Like <see cref="Services"/>, but also with the versions in hordes that can't be trusted now. Their files and secrets must stay.</summary>
    public IReadOnlyList<ServiceVersions> Stored => _stored;

    public Document? Find(string hash) => _requested.GetValueOrDefault(hash) ?? Intent.Documents.GetValueOrDefault(hash);

    /// <summary>Null if a document is missing or can't be read.</summary>
    public ListedService? Resolve(string name, Release? release)
    {
        if (release is null || (release.Artifact.Length > 0 && Find(release.Artifact) is null))
            return null;
        var service = Find(release.List)?.List.Services.FirstOrDefault(it => it.Name == name)?.With(Find(release.Artifact), Find(release.Manifest));
        return Resolve(name, release.Placement) is { Problem: null } placement ? service?.PlacedAs(placement) : service;
    }

    private Document? ChooseArtifact(ListedService listed, IEnumerable<Document> published)
    {
        var update = Intent.Updates.GetValueOrDefault(listed.Name) is { Update: { } body } found && body.List == listed.Sources.List?.Hash ? found : null;
        if (!listed.Statement.Program.Update.Follows)
            return update;
        var known = InstanceName.Parse(HordeNames.LocalOf(update?.Update?.Newest ?? listed.Instance));
        var newer = published.Where(record => NameOf(record).CompareTo(known) > 0).OrderByDescending(NameOf)
            .FirstOrDefault(record => Signatures.CheckArtifact(record) is null && (listed.Horde.Length == 0 || !AdmissionChecks.Check(listed.With(record, manifest: null), Intent, Signatures).Any(it => it.Denied)));
        // What was followed stays, even if its publisher is no operator any more.
        var followed = Intent.Rollouts.GetValueOrDefault(listed.Name)?.Record?.Requested is { } last && last.List == listed.Sources.List?.Hash ? Find(last.Artifact) : null;
        return followed?.Published is not null && NameOf(followed).CompareTo(newer is null ? known : NameOf(newer)) > 0 ? followed : newer ?? update;

        static InstanceName NameOf(Document record) => InstanceName.Parse(record.Published!.Instance);
    }
}
