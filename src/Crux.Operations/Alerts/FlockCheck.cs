using Crux.Monitoring.Alerts;
using Crux.Operations.Services;

namespace Crux.Operations.Alerts;

/// <summary>Says whether anything is wrong now.</summary>
public static class FlockCheck
{
    /// <summary>The node may wait for a dead leader, and then asks for itself.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(12);

    public static async Task<Outcome<CheckJson>> RunAsync(
        Session session,
        AlertChoice choice,
        CancellationToken cancellationToken
    )
    {
        var filter = choice.ToFilter(session.Node);
        var found = await new AlertDesk.AlertDeskClient(session.Node.Invoker).CheckAsync(
            filter,
            deadline: DateTime.UtcNow + session.Timeout + Margin,
            cancellationToken: cancellationToken
        );
        var isOk = found.Problems.Count == 0;
        // A mistyped list must not pass for a healthy one.
        foreach (var list in isOk ? choice.Lists : [])
        {
            var request = new Scheduling.StateRequest { List = list, OmitInstances = true };
            if (
                await new PlacementClient(session).GetStateAsync(request, cancellationToken) is
                { Services.Count: 0, Unavailable: "" }
            )
                throw new Failure(ExitCode.No, $"No list '{list}' has a service. See 'crux lists'.");
        }
        return new(
            new(isOk, [.. found.Problems.Select(ProblemJson.Of)], found.FurtherProblems),
            isOk ? ExitCode.Ok : ExitCode.No
        );
    }
}
