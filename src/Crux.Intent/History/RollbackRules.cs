using Crux.Contracts;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;

namespace Crux.Intent.History;

/// <summary>What a rollback must not undo unless the operator names it. An apply may, because its file says so.</summary>
public static class RollbackRules
{
    private const int MaxNamed = 10;

    /// <param name="intent">Before the rollback.</param>
    /// <param name="manifests">Those that come with the list.</param>
    /// <param name="findPresent">Null for a service that no list runs.</param>
    public static IEnumerable<Objection> Check(
        IntentSnapshot intent,
        AppliedList list,
        IEnumerable<Document> manifests,
        Func<string, ServiceVersions?> findPresent
    )
    {
        var images = list
            .Services.Where(service => OpensNewerStorage(intent, service, findPresent(service.Name)))
            .Select(service => Objection.OfOlderImage(service.Name));
        var secrets = manifests.Select(manifest => CheckSecrets(intent, manifest)).OfType<Objection>();
        return images.Concat(secrets).Concat(Reopenings.Find(intent, list, findPresent));
    }

    private static bool OpensNewerStorage(IntentSnapshot intent, ListedService next, ServiceVersions? present)
    {
        if (present is null)
        {
            var last = intent.LastImages.GetValueOrDefault(next.Name);
            return !next.IsJob
                && last is not null
                && last.Checksum != next.Artifact.Checksum
                && UnsharedStorage.IsIn(next.Statement);
        }
        // The rollout knows whether its image has had the storage, and ChangeRules objects to that.
        if (present.Record is { IsGuarded: true } && present.Previous?.Artifact.Checksum == next.Artifact.Checksum)
            return false;
        var running = present.Effective ?? present.Requested;
        return UnsharedStorage.PassesToOtherImage(running, next) && !IsNewer(next, running, present.Record);
    }

    // As when a rollback is undone. Only a history that goes back to the first start can tell.
    private static bool IsNewer(ListedService next, ListedService running, RolloutRecord? record)
    {
        var rollouts = record?.History.Reverse().Append(record.Current).ToList() ?? [];
        var firstOfRunning = rollouts.FindIndex(it => Runs(it, running));
        return rollouts is [{ Number: 1 }, ..]
            && firstOfRunning >= 0
            && rollouts.FindIndex(it => Runs(it, next)) > firstOfRunning;

        static bool Runs(RolloutSummary rollout, ListedService version) =>
            rollout.ImageId.Length > 0 ? rollout.ImageId == version.Artifact.Checksum : rollout.To == version.Instance;
    }

    private static Objection? CheckSecrets(IntentSnapshot intent, Document document)
    {
        if (
            document.Manifest is not { } next
            || intent.Manifests.GetValueOrDefault(next.App)?.Manifest is not { } present
        )
            return null;
        var keys = present
            .Secrets.Where(it => !ShippedSecrets.Has(it.Key) && next.Secrets.GetValueOrDefault(it.Key) != it.Value)
            .Select(it => it.Key)
            .Order(StringComparer.Ordinal)
            .ToList();
        if (keys.Count == 0)
            return null;

        var name = HordeNames.LocalOf(next.App);
        var more = keys.Count > MaxNamed ? $" and {keys.Count - MaxNamed} more" : "";
        var text =
            $"{name} would get its earlier {string.Join(", ", keys.Take(MaxNamed))}{more} back, which may have been replaced because of a leak. "
            + $"Add --keep-secrets to keep the present ones, or {Objection.OldSecrets}.";
        return new(name, text, Objection.OldSecrets);
    }
}
