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
internal sealed class IntentMirror(NodeContext node, Action changed)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    private readonly IGroupInfo _store = node.Get<IGroupInfo>();
    private volatile IngressIntent? _current;

    /// <summary>Null until group info has answered. While that is away, it stays as it was.</summary>
    public IngressIntent? Current => _current;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        for (; ; await Task.Delay(RetryDelay, node.Clock.Time, cancellationToken))
        {
            try
            {
                await _store.WhenCreatedAsync(cancellationToken);
                await FollowAsync(cancellationToken);
            }
            catch (GroupInfoException)
            {
                // 'crux status' warns of group info.
            }
        }
    }

    private async Task FollowAsync(CancellationToken cancellationToken)
    {
        var listing = await _store.ListAsync(IntentKeys.All, cancellationToken);
        var intent = (_current?.Catalog.Intent ?? new()).UpdatedTo(listing);
        var current = new IngressIntent(new Catalog(intent, Signatures.Of(node)), IngressRecords.Of(listing.Entries));
        Publish(current);
        await foreach (var batch in _store.WatchAsync(IntentKeys.All, listing.Revision, cancellationToken))
            Publish(current = new(current.Catalog.After(batch, out _), current.Records.After(batch)));
    }

    private void Publish(IngressIntent intent)
    {
        _current = intent;
        changed();
    }
}
