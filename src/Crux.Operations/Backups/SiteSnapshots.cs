using Crux.Backups;
using Crux.Backups.Rules;
using Crux.Operations.Files;
using Crux.Operations.Services;
using Grpc.Core;

namespace Crux.Operations.Backups;

/// <summary>Takes, lists, verifies and deletes the snapshots of a site and its data.</summary>
public static class SiteSnapshots
{
    public static async Task<Outcome<List<Snapshot>>> TakeAllAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var client = new BackupClient(session, cancellationToken);
        var state = await client.GetStateAsync();
        if (state.Target is null)
            throw new Failure(ExitCode.Refused, "No backup target is set. Run 'crux backup target set URL'.");
        if (state.IsUnclaimed)
            throw new Failure(ExitCode.Refused, $"{ClaimRules.Unclaimed} {ClaimRules.Advice}");
        var (taken, failures) = (new List<Snapshot>(), new List<string>());
        foreach (var part in state.Parts.Where(part => part.Schedule.Length > 0))
        {
            try
            {
                taken.Add((await client.RunAsync(new() { Snapshot = part.Subject }, part.Subject)).Snapshot);
            }
            catch (RpcException problem) when (problem.StatusCode == StatusCode.FailedPrecondition)
            {
                failures.Add($"No snapshot was taken of {part.Subject}. {problem.Status.Detail}");
            }
        }

        failures.ForEach(session.Warn);
        if (
            state
                .Parts.Where(part => part.State != PartStates.Unwanted && part.Schedule.Length == 0)
                .Select(it => it.Subject)
                .ToList()
            is [_, ..] left
        )
            session.Warn(
                $"Left out, because no list has their services: {NameList.Brief(left)}. 'crux volume snapshot' takes one."
            );
        if (state.Unprotected.Count > 0)
            session.Warn(
                $"Unprotected: {NameList.Brief([.. state.Unprotected.Select(it => it.Path)])}. See 'crux backup status'."
            );
        return new(
            taken,
            failures.Count == 0 && taken.TrueForAll(it => it.MissingFiles == 0) ? ExitCode.Ok : ExitCode.No
        );
    }

    public static async Task<Outcome<BackupState>> GetStateAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var state = await new BackupClient(session, cancellationToken).GetStateAsync();
        foreach (var part in state.Parts.Where(part => part is { Note.Length: > 0, Problem: "" }))
            session.Warn(part.Note);
        foreach (var trouble in state.Troubles)
            session.Warn($"{trouble.Text} {trouble.Advice}");
        return new(state, state.Target is null || state.Troubles.Count > 0 ? ExitCode.No : ExitCode.Ok);
    }

    public static async Task<Outcome<List<Snapshot>>> ListAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var client = new BackupClient(session, cancellationToken);
        return await client.ListAsync();
    }

    public static async Task<Outcome<VerifiedJson>> VerifyAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var client = new BackupClient(session, cancellationToken);
        return new VerifiedJson((await client.RunAsync(new() { Verify = true })).Verified);
    }

    public static async Task<Outcome<Snapshot>> RemoveAsync(
        Session session,
        string id,
        CancellationToken cancellationToken
    )
    {
        var client = new BackupClient(session, cancellationToken);
        return (await client.RunAsync(new() { Forget = id })).Snapshot;
    }
}
