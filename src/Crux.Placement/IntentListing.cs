using Crux.Contracts.Info;
using Crux.Documents;
using Crux.Intent;
using Crux.Store;

namespace Crux.Placement;

/// <summary>The entries of group info that say what should run: placement and manifests.</summary>
internal static class IntentListing
{
    public static async Task<InfoListing> ReadAsync(IGroupInfo info, CancellationToken cancellationToken)
    {
        var manifests = await info.ListAsync(ManifestKeys.Current, cancellationToken);
        var placement = await info.ListAsync(IntentKeys.Prefix, cancellationToken);
        return placement with { Entries = [.. manifests.Entries, .. placement.Entries] };
    }
}
