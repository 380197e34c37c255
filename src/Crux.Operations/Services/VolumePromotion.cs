using Crux.Operations.Actions;
using Crux.Placement;

namespace Crux.Operations.Services;

/// <summary>Forces a copy of a volume to serve.</summary>
public static class VolumePromotion
{
    public static async Task<Outcome<ChangeResult>> PromoteAsync(
        Session session,
        PromotionRequest promotion,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var volumes = await VolumeNames.ReadAsync(session, promotion.Volume, cancellationToken);
        var id = VolumeNames.IdOrFolderOf(promotion.Volume, volumes);
        var request = new PromoteRequest
        {
            Volume = id,
            Node = promotion.Node,
            Force = promotion.IsForced,
        };
        // The signature puts the operator's name into the audit trail, also over the node's socket.
        var flock = (await session.Node.GetAuthorityAsync(cancellationToken)).Reply;
        var what = $"volume promote {id} --node {promotion.Node} --force";
        var signer = new ActionSigner(session.KeyPath, $"{flock.Bloc}/{flock.Flock}", what);
        var calls = new Placements.PlacementsClient(session.Node.SignedBy(signer));
        var reply = await calls.PromoteVolumeAsync(request, client.Options(cancellationToken));
        return await Waiting.FinishAsync(
            client,
            reply,
            $"Promoted the copy of {id} on {promotion.Node}.",
            promotion.Wait,
            VolumeMoving.WatchOf(id, volumes),
            state => Switchovers.Judge(state, id, promotion.Node),
            cancellationToken
        );
    }
}
