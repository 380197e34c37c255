using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Store;

namespace Crux.Placement.Operations;

/// <summary>
/// Reads placement and manifests from group info. It keeps the last result, so that only what has changed is parsed again.
/// </summary>
/// <remarks>Thread-safe.</remarks>
public sealed class IntentReader(NodeContext node, IGroupInfo info)
{
    private volatile IntentSnapshot _last = new();

    public async Task<IntentSnapshot> ReadAsync(CancellationToken cancellationToken)
    {
        var manifests = await info.ListAsync(ManifestKeys.Current, cancellationToken);
        var placement = await info.ListAsync(IntentKeys.Prefix, cancellationToken);
        return _last = _last.UpdatedTo(placement with { Entries = [.. manifests.Entries, .. placement.Entries] });
    }

    public async Task<Catalog> ReadCatalogAsync(CancellationToken cancellationToken) =>
        new(await ReadAsync(cancellationToken), Signatures.Of(node));
}
