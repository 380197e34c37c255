using Crux.Intent.Lists;

namespace Crux.Intent.Snapshots;

/// <summary>Finds what is asked of one service and what should run, from its list, its update, its manifest and its rollout.</summary>
/// <param name="signatures">With the hordes of <paramref name="intent"/>.</param>
public sealed class VersionResolver(IntentSnapshot intent, Signatures signatures)
{
    private ILookup<(string Horde, string Api), Document> Published =>
        field ??= intent
            .Published.Values.Where(document => document.Published is not null)
            .ToLookup(document => (signatures.HordeOf(document.Published!), document.Published!.Api));

    public ServiceVersions VersionsOf(ListedService listed)
    {
        var basis = intent.Updates.GetValueOrDefault(listed.Name)?.Update is { } update
            ? TiedTo(listed, update)
            : listed;
        var requested = basis.WithPresent(ChooseArtifact(basis), intent.Manifests);
        // A job has no rollout: each run uses what is requested.
        var stored = listed.IsJob ? null : intent.Rollouts.GetValueOrDefault(listed.Name);
        var effective = stored is null ? requested : Resolve(requested, stored.Record?.Effective);
        var previous = Resolve(requested, stored?.Record?.Previous);
        var versions = new ServiceVersions(listed, requested, stored?.Record, Usable(effective), Usable(previous));
        // The instances of a horde whose records can't be trusted are left as they are.
        var isTrusted = signatures.Hordes.FindProblem(listed.Horde) is null;
        return isTrusted ? versions : versions with { Effective = null, Previous = null, Untrusted = versions };
    }

    /// <summary>The service as the document describes it that an update names. An update that release 0.2.0 has stored names the whole list.</summary>
    public ListedService TiedTo(ListedService listed, UpdateBody update) =>
        intent.Lists.GetValueOrDefault(listed.List) is { Table: not null, Document: { } whole }
        && update.List == whole.Hash
            ? whole.List.Services.FirstOrDefault(service => service.Name == listed.Name) ?? listed
            : listed;

    public Document? Find(ListedService requested, string hash) =>
        requested.Sources.All.FirstOrDefault(document => document.Hash == hash)
        ?? intent.Documents.GetValueOrDefault(hash);

    /// <summary>Null if a document is missing or can't be read.</summary>
    public ListedService? Resolve(ListedService requested, Release? release)
    {
        if (release is null)
            return null;
        if (release.Equals(requested.Sources.ToRelease()))
            return requested;
        var artifact = Find(requested, release.Artifact);
        if (release.Artifact.Length > 0 && artifact is null)
            return null;
        var networks = Find(requested, release.Networks);
        if (release.Networks.Length > 0 && networks is null)
            return null;
        var listed = Find(requested, release.List)
            ?.List.Services.FirstOrDefault(service => service.Name == requested.Name)
            ?.Joined(networks);
        var service = listed?.With(
            artifact,
            Find(requested, release.Manifest),
            release.Shared.Select(hash => Find(requested, hash))
        );
        if (Resolve(requested, release.Placement) is { Problem: null } placement)
            service = service?.PlacedAs(placement);
        return release.HasCount ? service?.WithCount(release.Count) : service;
    }

    private static ListedService? Usable(ListedService? service) => service is { Problem: null } ? service : null;

    private static InstanceName NameOf(Document record) => InstanceName.Parse(record.Published!.Instance);

    private Document? ChooseArtifact(ListedService listed)
    {
        var list = listed.Sources.List?.Hash;
        var update =
            intent.Updates.GetValueOrDefault(listed.Name) is { Update: { } body } found && body.List == list
                ? found
                : null;
        if (!listed.Statement.Program.Update.Follows)
            return update;
        var known = InstanceName.Parse(HordeNames.LocalOf(update?.Update?.Newest ?? listed.Instance));
        var rollout = intent.Rollouts.GetValueOrDefault(listed.Name)?.Record;
        // Only a build that is newer than a reverted one takes its place.
        var least = intent
            .RevertsOf(listed.Name)
            .Reverted.Select(name => InstanceName.Parse(HordeNames.LocalOf(name)))
            .Append(known)
            .Max()!;
        var newer = Published[(listed.Horde, HordeNames.LocalOf(listed.Name))]
            .Where(record => NameOf(record).CompareTo(least) > 0)
            .OrderByDescending(NameOf)
            .FirstOrDefault(record => IsAdmitted(listed, record));
        // What was followed stays, even if its publisher is no operator any more.
        var last = rollout?.Requested;
        var followed = last is not null && last.List == list ? intent.Documents.GetValueOrDefault(last.Artifact) : null;
        var isNewest =
            followed?.Published is not null && NameOf(followed).CompareTo(newer is null ? known : NameOf(newer)) > 0;
        return isNewest ? followed : newer ?? update;
    }

    private bool IsAdmitted(ListedService listed, Document record)
    {
        if (signatures.CheckArtifact(record) is not null)
            return false;
        var followed = listed.With(record, manifest: null);
        return !AdmissionChecks.Check(followed, intent, signatures).Any(violation => violation.Denied);
    }
}
