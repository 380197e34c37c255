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
        var listing = await IntentListing.ReadAsync(info, cancellationToken);
        return _last = _last.UpdatedTo(listing);
    }

    public async Task<Catalog> ReadCatalogAsync(CancellationToken cancellationToken) =>
        new(await ReadAsync(cancellationToken), Signatures.Of(node));
}
