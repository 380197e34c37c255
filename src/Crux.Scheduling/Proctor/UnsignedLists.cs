using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Holds;

namespace Crux.Scheduling.Proctor;

/// <summary>Finds the lists of which nodes start nothing any more, because an operator was removed. What runs hides that until it is too late.</summary>
internal static class UnsignedLists
{
    public static IEnumerable<Trouble> Find(ProctorSnapshot snapshot, string horde)
    {
        var catalog = snapshot.Situation.Catalog;
        foreach (var list in catalog.Intent.Lists.Values.Where(it => ServiceNames.IsIn(horde, it.Name)))
        {
            if (ListRefused(list, catalog) is not [var first, ..] refused)
                continue;
            yield return new()
            {
                Kind = "list-unsigned",
                Subject = list.Name,
                Service = first,
                List = list.Name,
                Text =
                    $"No present operator has signed what the list '{list.Name}' runs as {HoldText.Names(refused)}. "
                    + "Nodes start no new instance of that: nothing fails over, and jobs fail.",
                Advice =
                    $"Review 'crux history {list.Name}', and apply the list again. "
                    + "'crux operator remove NAME --take-over' signs it as it is.",
            };
        }
    }

    private static List<string> ListRefused(AppliedList list, Catalog catalog)
    {
        // Alerts ask every second, and most services have nothing but their part of the list.
        var isListSigned = catalog.Signatures.CheckList(list) is null;
        return
        [
            .. list
                .Services.Select(service => catalog.Services[service.Name])
                .Where(it => !(isListSigned && HasOnlyList(it)))
                .Where(it => ListSigners.IsLacking(it.Name, catalog))
                .Select(it => it.Name),
        ];
    }

    private static bool HasOnlyList(ServiceVersions service) =>
        ReferenceEquals(service.Effective, service.Listed) && service.Record is not { IsGuarded: true };
}
