using Crux.Contracts;
using Crux.Intent;
using Crux.Intent.History;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Rollouts;

/// <summary>Takes a changed list, update or manifest into a service's record: it begins a rollout, changes the placement alone, or is refused.</summary>
/// <param name="findMisfit">Why a version must not take the place of the present one; null if it may.</param>
internal sealed class RequestIntake(Catalog catalog, Func<ListedService, string?> findMisfit, long nowUnixMs)
{
    /// <summary>Older rollouts are forgotten.</summary>
    private const int MaxHistory = 20;

    private const int MaxSecretsNamed = 10;

    public RolloutRecord Take(ServiceVersions versions, IReadOnlyList<PlacedInstance> instances)
    {
        var (next, release) = (versions.Requested, versions.Requested.Sources.ToRelease());
        if (versions.Record is not { } before)
            return First(next, release);
        var record = before.Clone();
        var cause =
            release.List != before.Requested.List || release.Networks != before.Requested.Networks ? "apply"
            : release.Artifact == before.Requested.Artifact ? "manifest"
            : next.Sources.Artifact?.Update is null ? "follow"
            : "update";
        (record.Requested, record.Overruled) = (release, before.Overruled && cause == "manifest");
        // A manifest also applies to the version that stayed when the requested one was reverted or refused.
        if (
            cause == "manifest"
            && (record.Overruled || (before.Refusal.Length > 0 && FindProblem(versions, next) is not null))
            && WithManifests(before.Effective, release, versions) is { } stayed
            && catalog.Resolve(versions, stayed) is { } changed
        )
        {
            (next, release, record.Overruled) = (changed, stayed, true);
        }
        record.Refusal = FindProblem(versions, next) ?? "";
        if (record.Refusal.Length > 0)
            return record;
        if (next.Digest != versions.Effective?.Digest || (before.IsBackwards && cause != "manifest"))
            Begin(record, versions, instances, release, next, cause);
        else
            Replace(record, release, next);
        return record;
    }

    private static void Replace(RolloutRecord record, Release release, ListedService next)
    {
        if (record.IsBackwards)
            record.Previous = release;
        else
            record.Target = release;
        if (record is not { Current.Phase: RolloutPhase.Done, Previous: { } previous })
            return;
        previous.Placement = release.Placement ?? release;
        previous.ClearCount();
        // An exclusive service takes no placement.
        if (next.Statement is { Program.IsExclusive: true, On: null, Count: Count.Number count })
            previous.Count = count.Value;
    }

    // The manifest of an owner whose secrets only the stayed version reads remains as it was.
    private Release? WithManifests(Release? stayed, Release requested, ServiceVersions versions)
    {
        if (stayed is null)
            return null;
        var release = new Release(stayed)
        {
            Manifest = requested.Manifest,
            Placement = WithManifests(stayed.Placement, requested, versions),
        };
        release.Shared.Clear();
        release.Shared.AddRange(
            requested.Shared.Concat(stayed.Shared).DistinctBy(hash => catalog.Find(versions, hash)?.Manifest?.App)
        );
        return release;
    }

    private RolloutRecord First(ListedService next, Release release) =>
        new()
        {
            Version = StoredRollout.Version,
            Requested = release,
            Target = release,
            Current = Summary(1, "apply", "", next),
            Reverted = { catalog.Intent.RevertsOf(next.Name).Reverted.Where(instance => instance != next.Instance) },
        };

    private string? FindProblem(ServiceVersions versions, ListedService next) => next.Problem ?? findMisfit(next);

    private void Begin(
        RolloutRecord record,
        ServiceVersions versions,
        IReadOnlyList<PlacedInstance> instances,
        Release release,
        ListedService next,
        string cause
    )
    {
        var hasWorked = HasWayBack(record, instances, next.Statement, versions.Effective?.Statement.Sleeps == true);
        // A version that was still on its way is no way back.
        var (back, stable) =
            !hasWorked ? (null, null)
            : record.IsGuarded ? (record.Previous, versions.Previous)
            : (record.Effective, versions.Effective);
        var isReturn = stable?.Digest == next.Digest;
        // What a superseded image has written still stands in the way back, unless the operator has asked for that one's image.
        if (stable?.Artifact.Checksum != record.WritersReplace || next.Artifact.Checksum == record.WritersReplace)
            record.ForgetWriters();
        record.ReplacedSecrets.Clear();
        record.ReplacedSecrets.AddRange(ListReplacedSecrets(stable, next).Take(MaxSecretsNamed));
        record.CarryRevertedOver(next.Instance);
        if (!record.IsUnderWay)
            record.Hosts.Clear();
        else
            (record.Current.Phase, record.Current.EndedUnixMs) = (
                record.IsBackwards ? RolloutPhase.Reverted : RolloutPhase.Superseded,
                nowUnixMs
            );
        record.History.Insert(0, record.Current);
        while (record.History.Count > MaxHistory)
            record.History.RemoveAt(MaxHistory);
        (record.Target, record.Previous, record.Wave, record.Paused) = (
            release,
            stable is null || isReturn ? null : back,
            0,
            false
        );
        record.Current = Summary(
            record.Current.Number + 1,
            cause,
            (isReturn ? versions.Effective : stable)?.Instance ?? "",
            next
        );
    }

    private static IEnumerable<string> ListReplacedSecrets(ListedService? earlier, ListedService next) =>
        from secret in earlier?.SpecFor("", 0).Secrets ?? []
        let reference = next.ReferenceOf(secret.Name)
        where reference.Length > 0 && reference != secret.Reference && !ShippedSecrets.Has(secret.Name)
        select secret.Name;

    private static bool HasWayBack(
        RolloutRecord record,
        IReadOnlyList<PlacedInstance> instances,
        Service next,
        bool wasAsleep
    )
    {
        if (record.IsUnderWay && !record.MovesCallers)
            return instances.Any(it => it.IsReady || it.State == InstanceStates.Unknown);
        // A count of 0 ends no trial, and takes the place of no promotion.
        if (record.IsGuarded || next.Program.Update.Steps.Any(step => step.NeedsPromotion))
            return true;
        // Otherwise the old version must not return with the count: its data may have been migrated meanwhile.
        var isStopped = next is { On: null, Min: 0, Count: Count.Number { Value: 0 } };
        return (instances.Count > 0 || wasAsleep) && !isStopped;
    }

    private RolloutSummary Summary(long number, string cause, string from, ListedService next) =>
        new()
        {
            Number = number,
            Cause = cause,
            From = from,
            To = next.Instance,
            StartedUnixMs = nowUnixMs,
            ListRevision = HistoryBook.NumberOf(catalog.Intent, next),
            Image = next.Statement.Program.Image ?? "",
            ImageId = next.Statement.Program.Image is { Length: > 0 } ? next.Artifact.Checksum : "",
        };
}
