using Crux.Contracts;
using Crux.Contracts.Info;
using Crux.Documents;

namespace Crux.Store.Manifests;

/// <summary>What group info holds of one application.</summary>
/// <param name="History">The oldest first.</param>
internal sealed record StoredManifests(
    string App,
    InfoEntry? Current,
    IReadOnlyList<InfoEntry> History,
    IReadOnlyList<InfoEntry> Secrets
)
{
    private const int MaxAtOnce = 16;

    /// <summary>Null if there is none, or if it can't be read.</summary>
    public Manifest? Manifest { get; } = Parse(Current);

    public IEnumerable<string> References => Secrets.Select(entry => entry.Key[ManifestKeys.SecretsOf(App).Length..]);

    /// <summary>The write that adds the current version to the history, if an apply has not got that far.</summary>
    public IEnumerable<InfoWrite> MissingHistory =>
        Manifest is null || History.Any(entry => entry.Key == HistoryKeyOf(Manifest))
            ? []
            : [new(HistoryKeyOf(Manifest), Manifest.Raw.ToArray())];

    /// <summary>Whether no version has anything but shipped files.</summary>
    public bool HasOnlyShippedFiles =>
        History
            .Select(Parse)
            .Append(Manifest)
            .All(it =>
                it is { Values.Count: 0, AllowedNodes.Count: 0, AllowedServices.Count: 0 } && !OwnSecretsOf(it).Any()
            );

    public static string HistoryKeyOf(Manifest manifest) =>
        $"{ManifestKeys.HistoryOf(manifest.App)}{manifest.Version:D10}";

    public static async Task<StoredManifests> ReadAsync(
        IGroupInfo info,
        string app,
        CancellationToken cancellationToken
    )
    {
        var current = await info.GetAsync(ManifestKeys.Current + app, cancellationToken);
        var history = await info.ListAsync(ManifestKeys.HistoryOf(app), cancellationToken);
        var secrets = await info.ListAsync(ManifestKeys.SecretsOf(app), cancellationToken);
        return new(app, current, history.Entries, secrets.Entries);
    }

    /// <summary>In the order of <paramref name="apps"/>.</summary>
    public static async Task<List<StoredManifests>> ReadAsync(
        IGroupInfo info,
        IEnumerable<string> apps,
        CancellationToken cancellationToken
    )
    {
        List<StoredManifests> all = [];
        foreach (var some in apps.Chunk(MaxAtOnce))
            all.AddRange(await Task.WhenAll(some.Select(app => ReadAsync(info, app, cancellationToken))));
        return all;
    }

    /// <summary>The keys of the versions that drop out of the history, and the references of the secrets that no kept version names.</summary>
    /// <param name="newest">Null for an application without a manifest.</param>
    /// <param name="isUnlisted">Whether no list runs it, so that not even the present version keeps a shipped file.</param>
    public (List<string> Versions, List<string> Secrets) FindSurplus(Manifest? newest, bool isUnlisted = false)
    {
        var newestKey = newest is null ? null : HistoryKeyOf(newest);
        var earlier = History
            .Where(entry => newestKey is null || string.CompareOrdinal(entry.Key, newestKey) < 0)
            .TakeLast(ManifestRules.KeptVersions - 1)
            .ToList();
        // An earlier version of a shipped file is needed only by the revisions of its list, and those keep it.
        var used = earlier
            .Select(Parse)
            .SelectMany(OwnSecretsOf)
            .Concat(
                isUnlisted
                    ? OwnSecretsOf(Manifest)
                    : new[] { Manifest, newest }.SelectMany(it => it?.Secrets.Values ?? [])
            );
        var versions = History.Except(earlier).Select(entry => entry.Key).Where(key => key != newestKey);
        return ([.. versions], [.. References.Except(used)]);
    }

    private static IEnumerable<string> OwnSecretsOf(Manifest? manifest) =>
        manifest?.Secrets.Where(it => !ShippedSecrets.Has(it.Key)).Select(it => it.Value) ?? [];

    private static Manifest? Parse(InfoEntry? entry) =>
        entry is not null && Manifest.TryRead(entry.Value, out var manifest) ? manifest : null;
}
