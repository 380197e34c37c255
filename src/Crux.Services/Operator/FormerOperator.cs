using System.Globalization;
using Crux.Machines.Flock.Authority;

namespace Crux.Services.Operator;

/// <summary>What to say where something holds at this node by an order that other members have refused.</summary>
internal static class FormerOperator
{
    private const string TooLate = "arrived after its operator was removed on another node";

    public static IEnumerable<Finding> Of(DisownedOrders disowned)
    {
        if (disowned.Rules is { } rules)
        {
            yield return Trouble($"The rules here come from order {Number(rules)}, which {TooLate}: other members may have other rules.",
                "Compare 'crux trust rules' here and there, and see 'crux audit'. Then change the rules on this node, even if only to drop what that order added: the result applies to all members.");
        }
        if (disowned.Admission is { } admission)
        {
            yield return Trouble($"The admission mode here comes from order {Number(admission)}, which {TooLate}: other members may let in other nodes.",
                "Set it again on this node, with 'crux node admission approve' or 'open': that applies to all members.");
        }
        if (disowned.Nodes is [var first, .. var more])
        {
            yield return Trouble($"Node {first}{(more.IsEmpty ? " is" : $" and {more.Length} more are")} let in or shut out here by an order that {TooLate}: other members may have another view.",
                $"See 'crux audit'. Then decide for all members, on this node: 'crux node approve {first}', or 'crux node revoke {first}'.");
        }
    }

    private static Finding Trouble(string what, string remedy) => new("former-operator", true, what, remedy);

    private static string Number(ulong sequence) => sequence.ToString(CultureInfo.InvariantCulture);
}
