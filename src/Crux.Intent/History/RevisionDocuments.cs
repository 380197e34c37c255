using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Google.Protobuf;

namespace Crux.Intent.History;

/// <summary>The signed documents that make up one revision of a list.</summary>
public sealed class RevisionDocuments
{
    /// <param name="artifacts">The updates and muster records that replace artifacts of the list.</param>
    public RevisionDocuments(IntentSnapshot intent, AppliedList list, IReadOnlyList<Document> artifacts)
    {
        List = list.Document!;
        Artifacts = artifacts;
        Manifests = [.. list.Services.Select(it => intent.Manifests.GetValueOrDefault(it.Name)).OfType<Document>()];
        var files = list
            .Body.Artifacts.Concat(artifacts.Select(ArtifactOf).OfType<ListArtifact>())
            .SelectMany(artifact => artifact.Layers.Prepend(artifact.Checksum))
            .Concat(ListedFolders.ArchivesOf(list.Body));
        var contents = new RevisionContents
        {
            Version = HistoryBook.Version,
            List = List.Hash,
            Artifacts = { Artifacts.Select(it => it.Hash) },
            Manifests = { Manifests.Select(it => it.Hash) },
            Files = { files.Distinct() },
        };
        Contents = new Document(contents.ToByteArray());
    }

    public Document List { get; }

    public IReadOnlyList<Document> Artifacts { get; }

    public IReadOnlyList<Document> Manifests { get; }

    /// <summary>The bytes of its <see cref="RevisionContents"/>, which are not signed.</summary>
    public Document Contents { get; }

    /// <summary>What an update or a muster record puts in place of a list's artifact, without the horde; null for another document.</summary>
    public static ListArtifact? ArtifactOf(Document document) =>
        document switch
        {
            { Published: { } record } => ListFormat.ArtifactOf(record),
            { Update.Artifact: { } artifact } => new(artifact) { Instance = HordeNames.LocalOf(artifact.Instance) },
            _ => null,
        };
}
