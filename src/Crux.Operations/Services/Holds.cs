using System.Diagnostics;
using Crux.Intent;
using Crux.Placement;
using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>Shows and ends proctor's hold, and forgets the nodes that it waits for.</summary>
public static class Holds
{
    /// <summary>A new proctor gives the nodes 10 to 30 seconds to report. After this time the command gives up.</summary>
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(40);

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(250);

    private static readonly StateRequest Summary = new() { OnlySummary = true, IncludeAbsent = true };

    public static async Task<Outcome<HoldResult>> ShowAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var state = await DemandStateAsync(client, cancellationToken);
        var hold = state.Hold;
        var release = hold is null ? new() : await PreviewReleaseAsync(client, cancellationToken);
        var absent = state
            .Absent.Select(node => new AbsentNodeJson(node.Node, Words.Hex(node.NodeId), node.Awaited))
            .OrderBy(it => it.Name, NaturalOrder.Instance);
        var answer = new HoldJson(
            hold is not null,
            hold is null ? null : NameOf(hold.Cause),
            hold?.Reason,
            hold is null ? null : Words.At(hold.SinceUnixMs),
            hold is { UntilUnixMs: > 0 } ? Words.At(hold.UntilUnixMs) : null,
            [.. absent],
            [.. release.Services.Select(ServiceChangeJson.Of)]
        );
        return new HoldResult(answer, release);
    }

    public static async Task<Outcome<ChangeJson>> ReleaseAsync(
        Session session,
        string[] doneJobs,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var state = await DemandStateAsync(client, cancellationToken);
        var reply = await client.Calls.ReleaseHoldAsync(
            new() { DoneJobs = { doneJobs } },
            client.Options(cancellationToken)
        );
        if (!reply.Changed && state.Hold is not null)
            throw new Failure(
                ExitCode.Refused,
                $"The scheduler has not stored the hold yet, so it can't be released. {state.StoreProblem} Try again."
            );
        if (!reply.Changed && doneJobs.Length > 0)
            throw new Failure(
                ExitCode.No,
                "The scheduler is not on hold, so no job was recorded as done. See 'crux jobs'."
            );
        await Waiting.DemandTakenAsync(client, reply, Summary, cancellationToken);
        return new ChangeJson(reply.Changed, reply.Revision, Done: true, []);
    }

    public static async Task<Outcome<ForgottenNodes>> ForgetAsync(
        Session session,
        string[] names,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var absent = (await DemandStateAsync(client, cancellationToken)).Absent;
        var nodes = names
            .Select(name =>
                absent.Where(node => node.Node == name || Words.Hex(node.NodeId) == name).ToList() switch
                {
                    [var one] => one,
                    [] => throw new Failure(
                        ExitCode.No,
                        $"The scheduler misses no node '{name}', so nothing was changed. 'crux hold' lists the absent nodes."
                    ),
                    var several => throw new Failure(
                        ExitCode.Refused,
                        $"'{name}' fits {several.Count} absent nodes. Give an id from 'crux hold'."
                    ),
                }
            )
            .ToList();

        var reply = new IntentReply();
        foreach (var node in nodes)
            reply.MergeFrom(
                await client.Calls.ForgetNodeAsync(new() { NodeId = node.NodeId }, client.Options(cancellationToken))
            );
        await Waiting.DemandTakenAsync(client, reply, Summary, cancellationToken);
        reply.Warnings.ToList().ForEach(session.Warn);
        return new ForgottenNodes(
            new ChangeJson(reply.Changed, reply.Revision, Done: true, []),
            nodes.ConvertAll(node => node.Node)
        );
    }

    private static async Task<PlacementState> DemandStateAsync(
        PlacementClient client,
        CancellationToken cancellationToken
    )
    {
        using var progress = client.Session.StartProgress();
        var state = await client.GetStateAsync(Summary, cancellationToken);
        // These commands usually follow a restore or a power cut, and both start a new proctor.
        for (var watch = Stopwatch.StartNew(); state.Holding.Length > 0 && watch.Elapsed < StartLimit; )
        {
            progress.Show("waiting for the nodes to report to a new scheduler");
            await Task.Delay(LookPeriod, cancellationToken);
            state = await client.GetStateAsync(Summary, cancellationToken);
        }
        var obstacle = state.Unavailable + state.Holding;
        return obstacle.Length == 0 ? state : throw new Failure(ExitCode.Refused, $"{obstacle} Try again in a moment.");
    }

    private static async Task<PreviewReply> PreviewReleaseAsync(
        PlacementClient client,
        CancellationToken cancellationToken
    )
    {
        var preview = await client.Calls.PreviewAsync(new() { Release = true }, client.Options(cancellationToken));
        // A preview also lists the services that no node can take, and a release does nothing to them.
        return new PreviewReply
        {
            Services = { preview.Services.Where(service => service.Steps.Count > 0) },
            Copies = { preview.Copies },
        };
    }

    private static string NameOf(HoldCause cause) =>
        cause switch
        {
            HoldCause.PowerCut => "power-cut",
            HoldCause.ManyMissing => "many-missing",
            HoldCause.Restore => "restore",
            _ => "new-store",
        };
}
