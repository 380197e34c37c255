using System.IO.Compression;
using Crux.Contracts;
using Crux.Contracts.Files;
using Crux.Contracts.Info;
using Crux.Documents;
using Crux.Intent;
using Crux.Intent.History;
using Crux.Intent.Lists;
using Crux.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Placement.History;

/// <summary>The documents of the lists' revisions in group info. They are named by their hashes, and count only once a history names them.</summary>
public sealed class RevisionStore(IGroupInfo info)
{
    /// <summary>Stores the documents of a revision, and returns how many bytes that took.</summary>
    /// <param name="stored">A revision whose documents are there already; null for none.</param>
    public async Task<long> StageAsync(
        string list,
        RevisionDocuments revision,
        RevisionDocuments? stored,
        CancellationToken cancellationToken
    )
    {
        var known = stored?.Manifests.Select(it => it.Hash) ?? [];
        List<InfoWrite> writes =
        [
            .. revision.Artifacts.Prepend(revision.List).Select(it => WriteOf(HistoryKeys.Documents, it, Compress(it))),
            .. revision
                .Manifests.ExceptBy(known, it => it.Hash)
                .Select(it => WriteOf(HistoryKeys.Manifests, it, it.Bytes)),
            WriteOf(HistoryKeys.Contents, revision.Contents, revision.Contents.Bytes),
        ];
        foreach (var chunk in InfoChunks.Of(writes))
            await info.CommitAsync(new([], chunk), cancellationToken);
        return writes.Sum(write => write.Key.Length + write.Value!.Length);

        InfoWrite WriteOf(string kind, Document document, byte[] value) => new($"{kind}{list}/{document.Hash}", value);
    }

    /// <summary>The revisions with their documents.</summary>
    /// <param name="revisions">Stored ones.</param>
    public async Task<IEnumerable<RevisionState>> ReadAsync(
        string list,
        IEnumerable<ListRevision> revisions,
        CancellationToken cancellationToken
    )
    {
        var entries = (await ListAsync(list, cancellationToken)).ToDictionary(entry => entry.Key, entry => entry.Value);
        return revisions.Select(revision =>
        {
            var contents = RevisionContents.Parser.TryParse(Find(HistoryKeys.Contents, revision.Contents).Span)
                ?? new();
            var state = new RevisionState
            {
                Revision = revision,
                List = Decompress(Find(HistoryKeys.Documents, contents.List)),
                Artifacts = { contents.Artifacts.Select(hash => Decompress(Find(HistoryKeys.Documents, hash))) },
                Manifests =
                {
                    contents.Manifests.Select(hash =>
                        UnsafeByteOperations.UnsafeWrap(Find(HistoryKeys.Manifests, hash))
                    ),
                },
            };
            // A part of a revision must not pass for the whole.
            return state.Artifacts.Concat(state.Manifests).Any(it => it.IsEmpty)
                ? new() { Revision = revision }
                : state;
        });

        ReadOnlyMemory<byte> Find(string kind, string hash) => entries.GetValueOrDefault($"{kind}{list}/{hash}");
    }

    /// <summary>The files that revisions need, each with the newest revision of a list that needs it.</summary>
    /// <param name="prefix">Of the lists' names.</param>
    public async Task<List<(string Checksum, string List, long Number)>> ListFilesAsync(
        string prefix,
        CancellationToken cancellationToken
    )
    {
        var histories = (await info.ListAsync(IntentKeys.Histories + prefix, cancellationToken)).Entries;
        var contents = (await info.ListAsync(HistoryKeys.Contents + prefix, cancellationToken)).Entries.ToDictionary(
            it => it.Key
        );
        var files =
            from history in histories
            let list = history.Key[IntentKeys.Histories.Length..]
            from revision in HistoryBook.Parse(history.Value).Reverse()
            from sum in ContentsOf(
                contents.GetValueOrDefault($"{HistoryKeys.Contents}{list}/{revision.Contents}")
            ).Files
            select (Checksum: sum, List: list, revision.Number);
        return [.. files.DistinctBy(it => (it.Checksum, it.List))];
    }

    /// <summary>The references of the secrets that revisions need.</summary>
    public async Task<IEnumerable<string>> ListSecretsAsync(CancellationToken cancellationToken) =>
        (await info.ListAsync(HistoryKeys.Manifests, cancellationToken)).Entries.SelectMany(entry =>
            new Document(entry.Value).Manifest?.Secrets.Values ?? []
        );

    /// <summary>Deletes the documents that a list's history does not name, and releases their files.</summary>
    /// <remarks>It is safe at any time, and never throws for a fault of the store: the list's next change catches up.</remarks>
    /// <returns>The services whose manifests were among those documents.</returns>
    public async Task<HashSet<string>> SweepAsync(string list, DateTimeOffset now)
    {
        HashSet<string> services = [];
        try
        {
            var history = await info.GetAsync(IntentKeys.Histories + list, CancellationToken.None);
            var revisions = HistoryBook.Parse(history?.Value ?? default);
            // What a later release has written may need anything.
            if (history is not null && revisions.Count == 0)
                return services;
            var entries = await ListAsync(list, CancellationToken.None);
            var writes = FindSurplus(list, revisions, entries, now).ToList();
            services.UnionWith(
                entries
                    .IntersectBy(writes.Select(write => write.Key), entry => entry.Key)
                    .Where(entry => entry.Key.StartsWith(HistoryKeys.Manifests, StringComparison.Ordinal))
                    .Select(entry => new Document(entry.Value).Manifest?.App)
                    .OfType<string>()
            );
            // The lock fails an apply that has staged one of these.
            foreach (var chunk in InfoChunks.Of(writes))
            {
                InfoCondition unchanged = new(IntentKeys.Histories + list, history?.Revision ?? 0);
                await info.CommitAsync(
                    new([unchanged], [.. chunk, new(ManifestKeys.Lock, [])]),
                    CancellationToken.None
                );
            }
        }
        catch (RpcException)
        {
            // They stay until then.
        }
        return services;
    }

    /// <summary>The same for each list that has documents and no history, because it was deleted or never committed.</summary>
    public async Task<HashSet<string>> SweepDeletedAsync(DateTimeOffset now)
    {
        HashSet<string> services = [];
        try
        {
            var histories = (await info.ListAsync(IntentKeys.Histories, CancellationToken.None)).Entries;
            var contents = (await info.ListAsync(HistoryKeys.Contents, CancellationToken.None)).Entries;
            var lists = contents.Select(entry => entry.Key[HistoryKeys.Contents.Length..].Split('/')[0]);
            foreach (var list in lists.Except(histories.Select(entry => entry.Key[IntentKeys.Histories.Length..])))
                services.UnionWith(await SweepAsync(list, now));
        }
        catch (RpcException)
        {
            // The next deletion of any list catches up.
        }
        return services;
    }

    // The contents go last, so that an interrupted sweep still knows which files to release.
    private static IEnumerable<InfoWrite> FindSurplus(
        string list,
        IEnumerable<ListRevision> revisions,
        List<InfoEntry> entries,
        DateTimeOffset now
    )
    {
        var named = revisions.Select(revision => $"{HistoryKeys.Contents}{list}/{revision.Contents}").ToHashSet();
        var isKept = entries
            .Where(entry => entry.Key.StartsWith(HistoryKeys.Contents, StringComparison.Ordinal))
            .ToLookup(entry => named.Contains(entry.Key), ContentsOf);
        var hashes = isKept[true].SelectMany(it => it.Artifacts.Concat(it.Manifests).Append(it.List)).ToHashSet();
        var files = isKept[false].SelectMany(it => it.Files).Except(isKept[true].SelectMany(it => it.Files));
        var releases = files
            .Where(sum => Checksum.TryParse(sum, out _, out _))
            .Select(sum => ReleasedFiles.Release(Checksum.Parse(sum), now));
        var deletes = entries
            .Where(entry => !named.Contains(entry.Key) && !hashes.Contains(IntentKeys.Split(entry.Key).Name))
            .Select(entry => new InfoWrite(entry.Key, null));
        return releases.Concat(deletes);
    }

    private static RevisionContents ContentsOf(InfoEntry? entry) =>
        (entry is null ? null : RevisionContents.Parser.TryParse(entry.Value.Span)) ?? new();

    private static byte[] Compress(Document document)
    {
        const int Quality = 4,
            WindowBits = 20;
        var buffer = new byte[BrotliEncoder.GetMaxCompressedLength(document.Raw.Length)];
        BrotliEncoder.TryCompress(document.Raw.Span, buffer, out var length, Quality, WindowBits);
        return buffer[..length];
    }

    // Empty if it is missing or damaged.
    private static ByteString Decompress(ReadOnlyMemory<byte> stored)
    {
        var buffer = new byte[InfoLimits.MaxValueBytes];
        return BrotliDecoder.TryDecompress(stored.Span, buffer, out var length)
            ? ByteString.CopyFrom(buffer, 0, length)
            : ByteString.Empty;
    }

    private async Task<List<InfoEntry>> ListAsync(string list, CancellationToken cancellationToken)
    {
        string[] kinds = [HistoryKeys.Documents, HistoryKeys.Manifests, HistoryKeys.Contents];
        var listings = await Task.WhenAll(kinds.Select(kind => info.ListAsync($"{kind}{list}/", cancellationToken)));
        return [.. listings.SelectMany(listing => listing.Entries)];
    }
}
