using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Placement;
using Crux.Store;

namespace Crux.Ingress.Tables;

/// <summary>Follows group info on an ingress node. It checks the lists' signatures itself.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="changed">Called after each change.</param>
internal sealed class IntentMirror(NodeContext node, IGroupInfo info, Action changed)
{
    private volatile IngressIntent? _current;

    /// <summary>Null until group info has answered. While that is away, it stays as it was.</summary>
    public IngressIntent? Current => _current;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await info.WhenCreatedAsync(cancellationToken);
        await InfoMirror
            .Of(info, IntentKeys.All, node.Clock.Time, Replace, Change)
            .RunAsync(revision: null, cancellationToken);
    }

    private void Replace(InfoListing listing)
    {
        var intent = (_current?.Catalog.Intent ?? new()).UpdatedTo(listing);
        Publish(new(new Catalog(intent, Signatures.Of(node)), IngressRecords.Of(listing.Entries)));
    }

    private void Change(InfoBatch batch) =>
        Publish(new(_current!.Catalog.After(batch, out _), _current.Records.After(batch)));

    private void Publish(IngressIntent intent)
    {
        _current = intent;
        changed();
    }
}
