using Crux.Documents;
using Crux.Intent;
using Crux.Intent.History;
using Crux.Intent.Lists;
using Crux.Khan;
using Crux.Operations.Lists;
using Crux.Operations.Manifests;

namespace Crux.Operations.History;

/// <summary>A revision of a list as a node shows it. No signature is checked.</summary>
internal sealed class Revision
{
    public Revision(RevisionState state)
    {
        Entry = state.Revision;
        List = Document.Of(state.List);
        Artifacts = [.. state.Artifacts.Select(raw => new Document(raw.Memory))];
        Manifests = state
            .Manifests.Select(raw => new Document(raw.Memory).Manifest)
            .OfType<Manifest>()
            .DistinctBy(manifest => HordeNames.LocalOf(manifest.App))
            .ToDictionary(manifest => HordeNames.LocalOf(manifest.App));
    }

    public ListRevision Entry { get; }

    /// <summary>Null if the node lacks its documents.</summary>
    public Document? List { get; }

    public IReadOnlyList<Document> Artifacts { get; }

    /// <summary>By service, without the horde.</summary>
    public IReadOnlyDictionary<string, Manifest> Manifests { get; }

    /// <summary>Its list, which names the versions that updates had brought.</summary>
    public ListBody Body => field ??= ReadBody();

    /// <summary>By service, its statement as <c>crux plan</c> compares it.</summary>
    private Dictionary<string, List<string>> Lines => field ??= LinesOf(Body);

    /// <inheritdoc cref="Lines"/>
    public static Dictionary<string, List<string>> LinesOf(ListBody body)
    {
        var list = AppliedList.Of(body);
        var lines = list.Services.ToDictionary(
            service => HordeNames.LocalOf(service.Name),
            service => service.Lines.ToList()
        );
        if (list.Ingress is { } ingress)
            lines.TryAdd("ingress", [.. ingress.Lines]);
        return lines;
    }

    public List<RevisionImageJson> ListImages()
    {
        var artifacts = Body.Artifacts.ToLookup(artifact => ServiceNames.ApiOf(artifact.Instance));
        var origins = Body.Origins.ToLookup(origin => origin.Instance, origin => origin.Digest);
        var uses =
            from service in KhanList.Read(Body.Source).Services
            from artifact in artifacts[service.Name].Take(1)
            let wanted = WantedImage.Of(service)
            let digest = wanted?.Reference is { HasDigest: true } pinned
                ? pinned.Version
                : origins[artifact.Instance].FirstOrDefault(it => it.Length > 0)
            group service.Name by (Image: wanted?.Name ?? artifact.Instance, Digest: digest, artifact.Checksum);
        return [.. uses.Select(it => new RevisionImageJson(it.Key.Image, it.Key.Digest, it.Key.Checksum, [.. it]))];
    }

    /// <param name="earlier">Null before the first.</param>
    public List<RevisionChangeJson> ListChangesSince(Revision? earlier)
    {
        var before = earlier?.Lines ?? [];
        var changes =
            from name in Lines.Keys.Union(before.Keys).Order(NaturalOrder.Instance)
            let was = before.GetValueOrDefault(name, [])
            let now = Lines.GetValueOrDefault(name, [])
            where !was.SequenceEqual(now)
            let change = was.Count == 0 ? "added"
            : now.Count == 0 ? "removed"
            : "changed"
            select new RevisionChangeJson(name, change, [.. was.Except(now)], [.. now.Except(was)]);
        return [.. changes];
    }

    /// <summary>Of the services that both have.</summary>
    public List<ServiceSettingJson> ListSettingsSince(Revision? earlier) =>
        [
            .. Lines
                .Keys.Intersect(earlier?.Lines.Keys.AsEnumerable() ?? [])
                .Order(NaturalOrder.Instance)
                .SelectMany(name =>
                    ServiceSettingJson.Of(
                        name,
                        ManifestDiff.Between(
                            earlier!.Manifests.GetValueOrDefault(name),
                            Manifests.GetValueOrDefault(name)
                        )
                    )
                ),
        ];

    private ListBody ReadBody()
    {
        var body = List?.Parse(ListBody.Parser) ?? new();
        foreach (var artifact in Artifacts.Select(RevisionDocuments.ArtifactOf).OfType<ListArtifact>())
            AppliedBody.SetArtifact(body, artifact);
        return body;
    }
}
