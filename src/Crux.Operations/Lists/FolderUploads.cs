using Crux.Contracts;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Operations.Services;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Operations.Lists;

/// <summary>Stores the archives of a list. Each keeps the salt of the one that is applied, so an unchanged folder restarts nothing.</summary>
/// <param name="isPreview">Whether nothing is sent.</param>
internal sealed class FolderUploads(PlacementClient client, bool isPreview)
{
    public async Task AddAsync(
        IReadOnlyDictionary<string, FolderArchive> archives,
        ListBody body,
        CancellationToken cancellationToken
    )
    {
        if (archives.Count == 0)
            return;
        // Its signature does not matter: a node that makes up a salt can read the archive anyway.
        var applied = await client.GetListsAsync(body.Name, cancellationToken) is [var state]
            ? await AppliedBody.ReadAsync(client, state, keyPath: null, cancellationToken)
            : new ListBody();
        foreach (var (source, archive) in archives)
        {
            var before = FolderSpec.Parser.TryParse(applied.Folders.GetValueOrDefault(source, ByteString.Empty).Span);
            body.Folders[source] = (await StoreAsync(source, archive, before, cancellationToken)).ToByteString();
        }
    }

    private async Task<FolderSpec> StoreAsync(
        string source,
        FolderArchive archive,
        FolderSpec? before,
        CancellationToken cancellationToken
    )
    {
        if (before is not { Archive.Length: > 0 })
            return await archive.StoreAsync(client, ArchiveSalt.Create(), isPreview, cancellationToken);
        ArchiveSalt? salt;
        try
        {
            salt = await ArchiveSalt.FetchAsync(client.Session, before.Archive, cancellationToken);
        }
        catch (RpcException refusal) when (isPreview && refusal.StatusCode == StatusCode.PermissionDenied)
        {
            client.Session.Warn(
                $"The role view can't read the applied copy of {source}, so the plan does not show whether it has changed."
            );
            // The id of the plan still needs the digest of the content.
            await archive.StoreAsync(client, ArchiveSalt.Create(), isPreview, cancellationToken);
            return before;
        }
        if (salt is null)
            client.Session.Warn($"No reachable node has the applied copy of {source}, so it counts as changed.");
        return await archive.StoreAsync(client, salt ?? ArchiveSalt.Create(), isPreview, cancellationToken);
    }
}
