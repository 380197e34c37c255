using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Placement.History;
using Crux.Placement.Muster;

namespace Crux.Hordes.Scopes;

/// <summary>The files that a horde's operators may read and run: what it has published or applied, and what they have just uploaded. Knowing a checksum is not enough.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class HordeFiles
{
    /// <summary>The oldest is forgotten. crux publishes a file right after its upload, through the same node.</summary>
    private const int MaxUploads = 4_096;

    private readonly OrderedDictionary<(string Horde, string Checksum), bool> _uploads = [];

    public static IEnumerable<string> Of(ListArtifact? artifact) => artifact?.Layers.Prepend(artifact.Checksum) ?? [];

    public static IEnumerable<string> Of(ListBody list) =>
        list.Artifacts.SelectMany(Of).Concat(ListedFolders.ArchivesOf(list));

    public void NoteUpload(string horde, string checksum)
    {
        lock (_uploads)
        {
            if (_uploads.TryAdd((horde, checksum), true) && _uploads.Count > MaxUploads)
                _uploads.RemoveAt(0);
        }
    }

    /// <summary>Fills <see cref="HordeCall.Files"/>.</summary>
    public async Task ReadAsync(HordeCall call)
    {
        if (!call.IsGuest)
            return;
        var info = call.Info;
        var published = (await info.ListAsync($"{StoredRecord.Prefix}{call.Horde}/", call.Cancellation))
            .Entries.Select(StoredRecord.Read)
            .OfType<StoredRecord>();
        var lists = IntentSnapshot
            .Of(await info.ListAsync(IntentKeys.Lists + call.Qualify(""), call.Cancellation))
            .Lists.Values;
        call.Files.UnionWith(
            published
                .Select(it => ListFormat.ArtifactOf(it.Record))
                .SelectMany(Of)
                .Concat(lists.SelectMany(list => Of(list.Body)))
        );
        var earlier = await new RevisionStore(info).ListFilesAsync(call.Qualify(""), call.Cancellation);
        call.Files.UnionWith(earlier.Select(file => file.Checksum));
        lock (_uploads)
            call.Files.UnionWith(_uploads.Keys.Where(it => it.Horde == call.Horde).Select(it => it.Checksum));
    }
}
