using Crux.Machines.Flock.Election;
using Grpc.Core;

namespace Crux.Services.Operator;

/// <summary>Asks other nodes for what this one can't know. The view lists a machine for some seconds after it has lost power.</summary>
internal static class FlockInquiry
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(3);

    /// <summary>The time that is left to send the answer before the caller gives up.</summary>
    private static readonly TimeSpan AnswerMargin = TimeSpan.FromMilliseconds(500);

    public static async Task<IEnumerable<Finding>> RunAsync(
        FlockStanding standing,
        GroupSnapshot view,
        IOrderDesk orders,
        IStatusWarnings? systems,
        ServerCallContext call
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(call.CancellationToken);
        limit.CancelAfter(
            TimeSpan.FromTicks(Math.Clamp((call.Deadline - DateTime.UtcNow - AnswerMargin).Ticks, 0, Limit.Ticks))
        );
        var findings = await Task.WhenAll(
            GuardAsync("voters", PingVotersAsync(standing, view, orders, limit.Token)),
            GuardAsync(
                "store nodes and files",
                systems?.AskOthersAsync(limit.Token) ?? Task.FromResult<IEnumerable<Finding>>([])
            )
        );
        return findings.SelectMany(some => some);
    }

    private static async Task<IEnumerable<Finding>> GuardAsync(string subject, Task<IEnumerable<Finding>> asking)
    {
        try
        {
            return await asking;
        }
        catch (Exception problem) when (problem is OperationCanceledException or InvalidOperationException)
        {
            return
            [
                new(
                    "not-tested",
                    false,
                    $"There was no time to check the flock's {subject}.",
                    "Try again, with a longer --timeout."
                ),
            ];
        }
    }

    private static async Task<IEnumerable<Finding>> PingVotersAsync(
        FlockStanding standing,
        GroupSnapshot view,
        IOrderDesk orders,
        CancellationToken cancellationToken
    )
    {
        if (standing.Election is not { IsBorn: true } election)
            return [];
        // Between two leaders no other finding names a lost voter.
        var namesGone = election.UnledSince is not null && VoterShortage.Of(standing) is null;
        var answers = await Task.WhenAll(
            election.Voters.Select(async voter =>
                voter.Presence == VoterPresence.Here
                    ? voter.Id == view.Self
                        || await orders.PingAsync(view.Find(voter.Id)?.Address ?? voter.Address, cancellationToken)
                    : !namesGone
            )
        );
        return election.Voters.Where((_, index) => !answers[index]).ToList() is [_, ..] silent
            ? [VoterShortage.OfSilent(silent, election)]
            : [];
    }
}
