using System.Globalization;
using Crux.Machines.Flock.Authority;

namespace Crux.Services.Operator;

/// <summary>What to say where something holds at this node by an order that other members have refused.</summary>
internal static class FormerOperator
{
    private const string TooLate = "came when its operator was already taken back elsewhere";

    public static IEnumerable<Finding> Of(DisownedOrders disowned)
    {
        if (disowned.Rules is { } rules)
        {
            yield return Trouble($"The rules here are by order {Number(rules)}, which {TooLate}: other members may have other rules.",
                "Compare 'crux trust rules' here and there, and see 'crux audit'. Then change the rules on this node, be it only to drop what that order added: what you leave holds everywhere.");
        }
        if (disowned.Admission is { } admission)
        {
            yield return Trouble($"The way of admission here is by order {Number(admission)}, which {TooLate}: other members may let in other nodes.",
                "Say it again on this node, with 'crux node admission approve' or 'open': that holds everywhere.");
        }
        if (disowned.Nodes is [var first, .. var more])
        {
            yield return Trouble($"Node {first}{(more.IsEmpty ? " is" : $" and {more.Length} more are")} let in or shut out here by an order that {TooLate}: other members may have another view.",
                $"See 'crux audit'. Then say on this node what is to hold everywhere: 'crux node approve {first}', or 'crux node revoke {first}'.");
        }
    }

    private static Finding Trouble(string what, string remedy) => new("former-operator", true, what, remedy);

    private static string Number(ulong sequence) => sequence.ToString(CultureInfo.InvariantCulture);
}
