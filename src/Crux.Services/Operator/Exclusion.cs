using System.Globalization;
using Crux.Machines.Flock.Keys;

namespace Crux.Services.Operator;

/// <summary>What status and doctor say of a node that is outside its flock itself.</summary>
internal static class Exclusion
{
    /// <summary>The causes; none where it is a member.</summary>
    public static IEnumerable<Finding> Of(FlockStanding standing, KeyReport keys, NodeFacts node)
    {
        var refusal = OfShutOut(keys, node) ?? OfRefusal(keys, node);
        if (refusal is not null)
            yield return refusal;
        if (standing.Aside is { } aside)
        {
            yield return new("put-aside", true, aside, "Here: 'systemctl stop fulcrum', 'crux node new-identity', 'systemctl start fulcrum'.");
        }
        // Who is refused is evicted for that, and no waiting helps it.
        else if (standing.Evicted is { } evicted && refusal is null)
        {
            yield return new("evicted", true, evicted,
                "Wait that long. The delay grows with each recent eviction, and restarting the node starts a long delay over. "
                + "If it takes longer than that, or happens again, datagrams to or from it are being lost: check its cable and switch port, its firewall, and its load.");
        }
    }

    /// <summary>Puts the cause in the place of a finding about an address that only a member could make: the view here is old, and it is not the other who has to join.</summary>
    public static Finding Amend(Finding finding, FlockStanding standing, KeyReport keys, NodeFacts node) =>
        finding.Code is "self" or "member" or "unreachable" or "joining" or "returning" or "evicted" && Of(standing, keys, node).FirstOrDefault() is { } cause && cause.Code != finding.Code
            ? cause : finding;

    /// <summary>Why the flock takes nothing from this node, and what to do; null where it is a member.</summary>
    public static string? Why(FlockStanding standing, KeyReport keys, NodeFacts node) =>
        standing.Aside
        ?? keys.Refused
        ?? (OfShutOut(keys, node) is { } shutOut ? $"{shutOut.What} {shutOut.Remedy}" : null)
        ?? (standing.Evicted is { } evicted ? $"{evicted} See 'crux doctor'." : null);

    /// <summary>What to say where this node itself is shut out, and has heard the order; null where it isn't.</summary>
    public static Finding? OfShutOut(KeyReport keys, NodeFacts node) => keys.ShutOut.FirstOrDefault(it => it.Id == node.Id) is { } order
        ? new("shut-out", true,
            $"The operator has {(order.IsRevoked ? "revoked" : "shut out")} this node, by order {order.Sequence.ToString(CultureInfo.InvariantCulture)}: members reject all its messages, and its view of them is out of date.",
            LetIn(node))
        : null;

    private static Finding? OfRefusal(KeyReport keys, NodeFacts node) =>
        keys.Refused is not { } refused ? null
        : keys.IsDenied ? new("shut-out", true, "The operator has shut this node out.", LetIn(node))
        : new("approval-pending", true, refused, $"On a member: 'crux node list', then 'crux node approve {node.Id}' with the operator's key.");

    private static string LetIn(NodeFacts node) =>
        $"If that was intended, switch it off. If not, on a member: 'crux node approve {node.Id}'. If the secret has been replaced since, this node also needs the new flock file and a restart.";
}
