using Crux.Ingress;
using Crux.Scheduling;

namespace Crux.Operations.Ingress;

/// <summary>What a loss means for the shared addresses. The scheduler knows only that a list names them, and not who can hold them.</summary>
public static class AddressLosses
{
    /// <summary>Adds to the answer of <c>crux whatif any</c>.</summary>
    public static void AddToSurvey(PreviewReply reply, IEnumerable<SharedAddress> addresses)
    {
        foreach (var address in addresses)
        {
            if (address.Holders.Count == 0)
                reply.Down.Add(Unheld(address));
            else if (address.Holders.Union(address.Standbys).ToList() is [var only])
                LossOf(reply, only).Down.Add(WithoutStandby(address));
        }
    }

    /// <summary>Adds to the answer for the nodes that the reply takes as lost.</summary>
    public static void AddToLoss(PreviewReply reply, IEnumerable<SharedAddress> addresses)
    {
        foreach (var address in addresses)
        {
            if (address.Holders.Count == 0)
                reply.Down.Add(Unheld(address));
            else if (address.Holders.Union(address.Standbys).All(reply.LostNodes.Contains))
                reply.Down.Add(WithoutStandby(address));
        }
    }

    private static NodeLoss LossOf(PreviewReply reply, string node)
    {
        if (reply.Losses.FirstOrDefault(loss => loss.Node == node) is { } known)
            return known;
        reply.Losses.Add(new NodeLoss { Node = node });
        return reply.Losses[^1];
    }

    private static LostPart Unheld(SharedAddress address) =>
        PartOf(address, $"no node holds the address {address.Address}; see 'crux ingress'");

    private static LostPart WithoutStandby(SharedAddress address) =>
        PartOf(address, $"no other node can hold the address {address.Address}; see 'crux ingress'");

    private static LostPart PartOf(SharedAddress address, string reason) =>
        new()
        {
            Kind = "ingress",
            Name = address.Address,
            Reason = reason,
        };
}
