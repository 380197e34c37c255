using Crux.Contracts.Info;
using Crux.Plumbing;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Overlay;

/// <summary>The rollout's record in group info. Every write is a compare-and-set.</summary>
internal sealed class OverlayRolloutStore(IGroupInfo info)
{
    private const string Key = "crux/overlay/v1";

    /// <summary>An empty record if there is none. An unreadable one counts as empty, so that the next order replaces it.</summary>
    public async Task<(OverlayRollout Rollout, long Revision)> ReadAsync(CancellationToken cancellationToken)
    {
        if (await info.GetAsync(Key, cancellationToken) is not { } entry)
            return (new OverlayRollout(), 0);
        try
        {
            return (OverlayRollout.Parser.ParseFrom(entry.Value.Span), entry.Revision);
        }
        catch (InvalidProtocolBufferException)
        {
            return (new OverlayRollout(), entry.Revision);
        }
    }

    public async Task<bool> TryWriteAsync(OverlayRollout rollout, long revision, CancellationToken cancellationToken) =>
        (
            await info.CommitAsync(
                new([new InfoCondition(Key, revision)], [new InfoWrite(Key, rollout.ToByteArray())]),
                cancellationToken
            )
        ).Succeeded;

    public async Task ChangeAsync(Func<OverlayRollout, OverlayRollout> change, CancellationToken cancellationToken)
    {
        const int MaxAttempts = 8;
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var (rollout, revision) = await ReadAsync(cancellationToken);
            if (await TryWriteAsync(change(rollout), revision, cancellationToken))
                return;
        }
        throw CallFault.Refused("The update of fulcrum kept changing while it was written. Try again.");
    }
}
