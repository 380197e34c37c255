using Crux.Monitoring;
using Crux.Monitoring.Surveys;

namespace Crux.Operations.Monitoring;

/// <summary>What happened in the whole flock, and why.</summary>
public static class FlockEvents
{
    /// <summary>A follower asks again for this much of the past, because clocks differ and nodes answer late.</summary>
    private const int OverlapMs = 60_000;

    private static readonly TimeSpan FollowPeriod = TimeSpan.FromSeconds(2);

    public static async Task<Outcome<FlockEventsJson>> ListAsync(
        Session session,
        SurveyScope query,
        CancellationToken cancellationToken
    )
    {
        var client = await MonitorClient.OnAsync(session, session.Node, query.Nodes, cancellationToken);
        var question = query.ToQuestion(Topic.Events);
        var reply = await client.AskAsync(question, cancellationToken);
        var events = reply.Events.Reverse().ToList();
        var answer = new FlockEventsJson(events.ConvertAll(Describe), reply.Truncated, reply.Missing);
        client.Warn(reply);
        return answer;
    }

    public static async Task<int> FollowAsync(
        Session session,
        SurveyScope query,
        Action<FlockEventJson> tell,
        CancellationToken cancellationToken
    )
    {
        var client = await MonitorClient.OnAsync(session, session.Node, query.Nodes, cancellationToken);
        var question = query.ToQuestion(Topic.Events);
        var (shown, warned) = (new HashSet<FlockEvent>(), new List<string>());
        while (true)
        {
            var reply = await client.AskAsync(question, cancellationToken);
            // Near the start of the overlap, another node's copy of an event that was shown can surface.
            foreach (
                var happened in reply
                    .Events.Reverse()
                    .Where(it => !shown.Any(old => SurveyMerge.IsCopy(old, it)) && shown.Add(it))
            )
                tell(Describe(happened));
            foreach (var warning in reply.Warnings.Except(warned))
                session.Caller.LogWarning(warning);
            (warned, question.Limit) = ([.. reply.Warnings], SurveyMerge.MaxLimit);
            if (reply.Events.Count > 0)
                question.SinceUnixMs = Math.Max(
                    reply.Truncated ? reply.Events[^1].UnixMs : question.SinceUnixMs,
                    Math.Min(reply.Events[0].UnixMs, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()) - OverlapMs
                );
            shown.RemoveWhere(it => it.UnixMs < question.SinceUnixMs - OverlapMs);
            await Task.Delay(FollowPeriod, cancellationToken);
        }
    }

    private static FlockEventJson Describe(FlockEvent it) =>
        new(Words.At(it.UnixMs), it.Kind, it.Text, it.Node, it.Service, it.Trouble);
}
