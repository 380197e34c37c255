using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;

namespace Crux.Scheduling.Proctor;

/// <summary>Says which nodes were lost. Their instances are in no listing any more, although a frozen or cut-off node still runs them.</summary>
internal static class LostNodeText
{
    private static readonly TimeSpan Memory = TimeSpan.FromHours(1);

    /// <summary>Empty if there is none, or a hold names them.</summary>
    /// <param name="list">Only the nodes that ran this list; empty for all.</param>
    public static string Of(Situation situation, string list)
    {
        if (situation.Restraint != Restraint.None)
            return "";
        var names = situation
            .Absent.Where(it =>
                it.Record is { ListsKnown: true, Lists.Count: > 0 } && situation.Now < it.Since + Memory
            )
            .Where(it => list.Length == 0 || it.MayRun(list))
            .Select(it => it.Record.Name)
            .ToList();
        return names switch
        {
            [] => "",
            [var one] =>
                $"The scheduler has lost {one}, and no longer counts its instances. If it is only frozen or cut off, they still run.",
            _ => $"The scheduler has lost {HoldText.Names(names)}, and no longer counts their instances. "
                + "On a node that is only frozen or cut off, they still run.",
        };
    }
}
