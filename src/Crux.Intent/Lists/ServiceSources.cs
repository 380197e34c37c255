using Crux.Documents;

namespace Crux.Intent.Lists;

/// <summary>The signed documents that describe one version of a service; see <see cref="Release"/>.</summary>
/// <param name="List">Null for a list that is not signed.</param>
public sealed record ServiceSources(Document? List, Document? Artifact = null, Document? Manifest = null)
{
    /// <summary>The manifests of the other services whose secrets it reads, in the order of their names. Each allows that.</summary>
    public IReadOnlyList<Document> Shared { get; init; } = [];

    /// <summary>The members of its list's networks. Null if it joins none, or if <see cref="List"/> is the whole list.</summary>
    public Document? Networks { get; init; }

    public IEnumerable<Document> All => new[] { List, Artifact, Manifest, Networks }.OfType<Document>().Concat(Shared);

    /// <summary>Its own and the shared ones.</summary>
    public IEnumerable<Manifest> Manifests =>
        Shared.Prepend(Manifest).Select(document => document?.Manifest).OfType<Manifest>();

    public Release ToRelease() =>
        new()
        {
            List = List?.Hash ?? "",
            Artifact = Artifact?.Hash ?? "",
            Manifest = Manifest?.Hash ?? "",
            Shared = { Shared.Select(document => document.Hash) },
            Networks = Networks?.Hash ?? "",
        };
}
