using System.Diagnostics;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Scheduling.Changes;
using Grpc.Core;

namespace Crux.Operations.Services;

/// <summary>
/// Asks proctor what a change of a manifest, a node or a horde would stop without a replacement, and refuses it without <c>--allow-stop</c>.
/// If proctor can't be asked, the change is made: the instances then stay, and are shown as out of place.
/// </summary>
internal sealed class StopGuard(Session session)
{
    /// <summary>A dean reads its node's attributes every two seconds.</summary>
    private static readonly TimeSpan ReportLimit = TimeSpan.FromSeconds(10),
        LookPeriod = TimeSpan.FromMilliseconds(200);

    private readonly PlacementClient _client = new(session);
    private List<UnreplacedStop> _stops = [];

    /// <summary>Exclusive instances that the change moves. That needs no flag, but proctor stops none of them without an order.</summary>
    private List<UnreplacedStop> _moves = [];
    private StopQuery _query = new();

    /// <summary>Why proctor could not be asked; null if it answered.</summary>
    private string? _obstacle;

    /// <summary>Call it before the change.</summary>
    /// <exception cref="Failure">The change would stop instances, and the command lacks the flag.</exception>
    public async Task CheckAsync(StopQuery query, CancellationToken cancellationToken)
    {
        _query = query;
        var reply = await AskAsync(cancellationToken);
        _stops = [.. reply.Stops];
        _moves = [.. reply.Moves];
        _obstacle = reply.Unavailable.Length > 0 ? reply.Unavailable : null;
        if (_stops.Count > 0 && !session.AllowsStop)
            throw new Failure(ExitCode.No, StopText.Unchanged(_stops));
        reply.Warnings.ToList().ForEach(session.Warn);
    }

    /// <summary>The same for a dry run, which only warns.</summary>
    public async Task WarnAsync(StopQuery query, CancellationToken cancellationToken)
    {
        _query = query;
        var reply = await AskAsync(cancellationToken);
        reply.Warnings.ToList().ForEach(session.Warn);
        if (reply.Stops.Count > 0)
            session.Warn($"This would stop {StopText.Describe(reply.Stops)} It needs --allow-stop.");
    }

    /// <summary>Call it after the change. It lets proctor stop what the check has found.</summary>
    public async Task ConfirmAsync(CancellationToken cancellationToken)
    {
        if (_obstacle is not null && session.AllowsStop)
        {
            session.Warn(
                $"--allow-stop has no effect: the scheduler could not say what this change stops, because {_obstacle}. "
                    + "If 'crux ps' shows instances that should stop, apply their list with --allow-stop."
            );
        }
        if (_query.OwnNode)
            await AwaitReportAsync(cancellationToken);
        // An order of its own, because another change may take the node away that they were to move to.
        if (_moves.Count > 0)
            await OrderAsync(_moves, onlyMoves: true, cancellationToken);
        if (_stops.Count == 0)
            return;
        await OrderAsync(_stops, onlyMoves: false, cancellationToken);
        session.Warn($"This stops {StopText.Describe(_stops)}");
    }

    // Without the node's new attributes, proctor would drop an order as done, and check the next command against the old ones.
    private async Task AwaitReportAsync(CancellationToken cancellationToken)
    {
        var watch = Stopwatch.StartNew();
        while (watch.Elapsed < ReportLimit && (await AskAsync(cancellationToken)).AwaitsReport)
            await Task.Delay(LookPeriod, cancellationToken);
    }

    private async Task OrderAsync(List<UnreplacedStop> stops, bool onlyMoves, CancellationToken cancellationToken)
    {
        var request = new AllowStopRequest { Services = { stops.Select(stop => stop.Service) }, OnlyMoves = onlyMoves };
        // For a manifest the order must cover the whole service, because proctor checks the change again.
        if (_query.Manifest.IsEmpty)
            request.NodeIds.AddRange(
                stops.SelectMany(stop => stop.Instances).Select(instance => instance.NodeId).Distinct()
            );
        await _client.Calls.AllowStopAsync(request, _client.Options(cancellationToken));
    }

    private async Task<StopReply> AskAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await _client.Calls.CheckStopsAsync(_query, _client.Options(cancellationToken));
        }
        catch (RpcException problem)
            when (problem.StatusCode is StatusCode.Unimplemented or StatusCode.PermissionDenied)
        {
            // The node places no lists, or will refuse the change itself.
            return new StopReply();
        }
    }
}
