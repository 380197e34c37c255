using Crux.Placement.Lists;

namespace Crux.Placement.Rollouts;

/// <summary>The versions of every service at one revision of group info. Immutable.</summary>
internal sealed class Catalog
{
    private readonly Dictionary<string, Document> _requested = [];

    public Catalog(Intent intent, Signatures signatures)
    {
        Intent = intent;
        var published = intent.Published.Values.ToLookup(document => document.Published?.Api);
        foreach (var listed in intent.Services)
        {
            var requested = listed.With(ChooseArtifact(listed, published[listed.Name], signatures), intent.Manifests.GetValueOrDefault(listed.Name));
            foreach (var document in requested.Sources.All)
                _requested[document.Hash] = document;
            // A job has no rollout: each run uses what is requested.
            var stored = listed.IsJob ? null : intent.Rollouts.GetValueOrDefault(listed.Name);
            var effective = stored is null ? requested : Resolve(listed.Name, stored.Record?.Effective);
            Services[listed.Name] = new ServiceVersions(requested, stored?.Record, Usable(effective), Usable(Resolve(listed.Name, stored?.Record?.Previous)));
        }

        static ListedService? Usable(ListedService? service) => service?.Problem is null ? service : null;
    }

    public Intent Intent { get; }

    public SortedDictionary<string, ServiceVersions> Services { get; } = new(StringComparer.Ordinal);

    /// <summary>What should run.</summary>
    public IEnumerable<ListedService> Effective => Services.Values.Select(service => service.Effective).OfType<ListedService>();

    public Document? Find(string hash) => _requested.GetValueOrDefault(hash) ?? Intent.Documents.GetValueOrDefault(hash);

    /// <summary>Null if a document is missing or can't be read.</summary>
    public ListedService? Resolve(string name, Release? release)
    {
        if (release is null || (release.Artifact.Length > 0 && Find(release.Artifact) is null))
            return null;
        var service = Find(release.List)?.List.Services.FirstOrDefault(it => it.Name == name)?.With(Find(release.Artifact), Find(release.Manifest));
        return Resolve(name, release.Placement) is { Problem: null } placement ? service?.PlacedAs(placement) : service;
    }

    private Document? ChooseArtifact(ListedService listed, IEnumerable<Document> published, Signatures signatures)
    {
        var update = Intent.Updates.GetValueOrDefault(listed.Name) is { Update: { } body } found && body.List == listed.Sources.List?.Hash ? found : null;
        if (!listed.Statement.Program.Update.Follows)
            return update;
        var known = InstanceName.Parse(update?.Update?.Newest ?? listed.Instance);
        var newer = published.Where(record => NameOf(record).CompareTo(known) > 0).OrderByDescending(NameOf).FirstOrDefault(record => signatures.CheckArtifact(record) is null);
        // What was followed stays, even if its publisher is no operator any more.
        var followed = Intent.Rollouts.GetValueOrDefault(listed.Name)?.Record?.Requested is { } last && last.List == listed.Sources.List?.Hash ? Find(last.Artifact) : null;
        return followed?.Published is not null && NameOf(followed).CompareTo(newer is null ? known : NameOf(newer)) > 0 ? followed : newer ?? update;

        static InstanceName NameOf(Document record) => InstanceName.Parse(record.Published!.Instance);
    }
}
