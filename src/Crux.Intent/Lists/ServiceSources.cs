namespace Crux.Intent.Lists;

/// <summary>The signed documents that describe one version of a service; see <see cref="Release"/>.</summary>
/// <param name="List">Null for a list that is not signed.</param>
internal sealed record ServiceSources(Document? List, Document? Artifact = null, Document? Manifest = null)
{
    public IEnumerable<Document> All => new[] { List, Artifact, Manifest }.OfType<Document>();

    public Release ToRelease() => new() { List = List?.Hash ?? "", Artifact = Artifact?.Hash ?? "", Manifest = Manifest?.Hash ?? "" };
}
