using Crux.Intent.Snapshots;
using Crux.Operations.Services;
using Crux.Scheduling;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Operations.Backups;

/// <summary>Compares a backup with what runs, before <c>crux info restore</c> replaces the store.</summary>
internal static class RestoreReview
{
    private const int MaxNamed = 20;

    /// <summary>Names what a restore without a hold would undo, and asks if somebody is at the terminal.</summary>
    /// <exception cref="Failure">The operator declines.</exception>
    public static async Task ConfirmAsync(Session session, Backup backup, CancellationToken cancellationToken)
    {
        var effects = ListEffects(BackupItems.Read(backup), await ReadStateAsync(session, cancellationToken)).ToList();
        if (effects.Count == 0)
            return;
        effects.Add("Without --no-hold, nothing changes until you have seen the difference in 'crux hold'.");
        // Now, and not with the answer: a script's log must have it even if the restore is cut short.
        foreach (var effect in effects)
            session.Caller.LogWarning(effect);

        if (
            session.Caller.CanConfirm
            && !await session.Caller.ConfirmAsync("Restore without a hold?", cancellationToken)
        )
            throw new Failure(
                ExitCode.No,
                "Nothing was restored. Leave out --no-hold to restore without stopping anything."
            );
    }

    public static IEnumerable<string> ListEffects(BackupContents backup, PlacementState state)
    {
        var running = state.Instances.Where(instance => instance.List != InstanceStates.LocalList).ToList();
        var newer = running.Select(instance => instance.Name).Except(backup.Services).ToList();
        if (newer.Count > 0)
            yield return $"The backup lacks these services, so the restore stops them: {Names(newer)}.";

        var older = running
            .Where(it => backup.InstanceOf(it.Name) is { Length: > 0 } instance && instance != it.Status.Instance)
            .Select(it => $"{it.Status.Instance} by {backup.InstanceOf(it.Name)}")
            .Distinct()
            .ToList();
        if (older.Count > 0)
            yield return $"The restore replaces {Names(older)}.";

        if (ListChanged(backup, state, running) is [_, ..] changed)
        {
            yield return "These services have another statement or manifest in the backup, "
                + $"so the restore may stop or replace their instances: {Names(changed)}.";
        }

        // Without proctor it is unknown which of them have succeeded since.
        var open = state
            .Services.Where(service => service.Job is { Record.Succeeded: false })
            .Select(service => service.Name);
        if (backup.UnfinishedJobs.Except(open).ToList() is [_, ..] jobs)
            yield return $"These jobs had not succeeded at the time of the backup, so the restore runs them: {Names(jobs)}.";
        if (state.Unavailable.Length > 0 && (running.Count > 0 || backup.Services.Any()))
        {
            yield return "The scheduler does not answer, so only this node's instances were compared. "
                + "The restore may stop or replace services on any node.";
        }
    }

    private static List<string> ListChanged(BackupContents backup, PlacementState state, List<InstanceState> running)
    {
        var hashes = backup.ListRequestHashes();
        var changed = state
            .Services.Where(service => service is { RequestHash.Length: > 0, Job: null })
            .Where(service => hashes.TryGetValue(service.Name, out var hash) && hash != service.RequestHash);
        return [.. changed.Select(service => service.Name).Intersect(running.Select(instance => instance.Name))];
    }

    private static string Names(List<string> names) =>
        string.Join(", ", names.Order(StringComparer.Ordinal).Take(MaxNamed))
        + (names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "");

    private static async Task<PlacementState> ReadStateAsync(Session session, CancellationToken cancellationToken)
    {
        try
        {
            return await new PlacementClient(session).GetStateAsync(new StateRequest(), cancellationToken);
        }
        catch (RpcException problem) when (!cancellationToken.IsCancellationRequested)
        {
            return new PlacementState { Unavailable = problem.Status.Detail };
        }
    }
}
