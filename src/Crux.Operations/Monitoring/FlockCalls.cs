using Crux.Monitoring;

namespace Crux.Operations.Monitoring;

/// <summary>Counts who calls whom in the whole flock.</summary>
public static class FlockCalls
{
    public static async Task<Outcome<FlockCallsJson>> CountAsync(
        Session session,
        SurveyScope query,
        CancellationToken cancellationToken
    )
    {
        var client = await MonitorClient.OnAsync(session, session.Node, query.Nodes, cancellationToken);
        var question = query.ToQuestion(Topic.Calls);
        var reply = await client.AskAsync(question, cancellationToken);
        var calls = reply
            .Calls.Select(it => new FlockCallJson(
                it.Caller,
                it.Target,
                it.Method,
                it.Outcome,
                it.Count,
                Words.At(it.LastUnixMs)
            ))
            .ToList();
        var answer = new FlockCallsJson(calls, reply.Truncated, reply.Missing);
        client.Warn(reply);
        return answer;
    }
}
