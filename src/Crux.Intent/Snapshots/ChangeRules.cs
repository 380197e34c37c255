using Crux.Intent.Lists;
using Crux.Khan.Model;

namespace Crux.Intent.Snapshots;

/// <summary>
/// The checks of a list that concern only what it changes, so that what runs already keeps running.
/// <c>crux plan</c> and <c>crux apply</c> both use them.
/// </summary>
public static class ChangeRules
{
    private const int MaxNamed = 10;

    /// <param name="findPresent">The version of a service that should run now; null for a new service.</param>
    public static List<Objection> Check(
        IntentSnapshot intent,
        AppliedList list,
        Func<string, ListedService?> findPresent
    )
    {
        var objections = CheckDropped(intent.Lists.GetValueOrDefault(list.Name), list).ToList();
        var storage = new StorageRules(intent, list, findPresent);
        foreach (var service in intent.Bound(list))
        {
            var present = findPresent(service.Name);
            if (present is null || !present.Lines.SequenceEqual(service.Lines))
                objections.AddRange(CheckChanged(service, storage));
            if (ReturnsToOlderImage(intent, list, service))
                objections.Add(Objection.OfOlderImage(service.Name));
        }
        objections.AddRange(ReplicaRules.Check(intent, list));
        return objections;
    }

    /// <summary>The image that ran before one that has had the service's storage, and whose rollout is not done; null if there is none.</summary>
    public static string? FindOlderImage(IntentSnapshot intent, string service) =>
        intent.Rollouts.GetValueOrDefault(service)?.Record is { IsGuarded: true, Writers.Count: > 0 } record
            ? record.WritersReplace
            : null;

    // To apply the last good file again is the usual answer to a failed deploy, and does the same as a revert.
    // The storage outlasts a deletion and a new name, so the rule must too.
    private static bool ReturnsToOlderImage(IntentSnapshot intent, AppliedList list, ListedService service)
    {
        var image = service.Artifact.Checksum;
        if (FindOlderImage(intent, service.Name) == image)
            return true;
        var before = intent.Lists.GetValueOrDefault(list.Name)?.Services.Select(it => it.Name).ToList() ?? [];
        if (image.Length == 0 || !service.Statement.Program.HasStorage || before.Contains(service.Name))
            return false;
        var dropped = before.Except(list.Services.Select(it => it.Name));
        return intent.LastImages.GetValueOrDefault(service.Name)?.OlderChecksum == image
            || dropped.Any(name => FindOlderImage(intent, name) == image);
    }

    private static IEnumerable<Objection> CheckChanged(ListedService service, StorageRules storage)
    {
        var name = HordeNames.LocalOf(service.Name);
        Schedule?[] schedules = [service.Statement.Schedule, service.Statement.Program.Snapshots.Schedule];
        var unlikeCron = schedules.Select(schedule => schedule?.FindDifferenceFromCron()).OfType<string>();
        return storage.Check(service).Concat(unlikeCron.Select(text => new Objection(name, $"{name}: {text}")));
    }

    // A mistyped name and a file of the same name from another folder both look like a wish to stop services.
    private static IEnumerable<Objection> CheckDropped(AppliedList? old, AppliedList list)
    {
        var dropped = (old?.Services ?? []).ExceptBy(list.Services.Select(it => it.Name), it => it.Name).ToList();
        var name = HordeNames.LocalOf(list.Name);
        if (dropped.Count > 0 && dropped.Count == old!.Services.Count)
        {
            var text =
                $"The list '{name}' runs {NamesOf(dropped)}, and this file has none of that. "
                + $"If it is another list, rename its file. If all of it should stop, add {Objection.RemoveOrphans}.";
            yield return new("", text, Objection.RemoveOrphans);
        }
        else if (dropped.FindAll(it => it.Statement.Program.HasStorage) is [_, ..] withData)
        {
            var text =
                $"This would stop {NamesOf(withData)}, with stored data, because the list '{name}' lacks that now. "
                + $"Check the names. If it is meant, add {Objection.RemoveOrphans}; the data is kept.";
            yield return new("", text, Objection.RemoveOrphans);
        }
    }

    private static string NamesOf(List<ListedService> services)
    {
        var names = string.Join(", ", services.Take(MaxNamed).Select(it => HordeNames.LocalOf(it.Name)));
        return services.Count > MaxNamed ? $"{names} and {services.Count - MaxNamed} more" : names;
    }
}
