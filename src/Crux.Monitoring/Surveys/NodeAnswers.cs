using Crux.Monitoring.Events;
using Crux.Monitoring.History;
using Crux.Monitoring.Logging;
using Crux.Monitoring.Usage;
using Crux.Node.Systems;
using Crux.Placement.Dean;
using Crux.Services.Operator;
using Crux.Services.Trust;
using Microsoft.Extensions.Logging;

namespace Crux.Monitoring.Surveys;

/// <summary>This node's own answer to a survey.</summary>
internal sealed class NodeAnswers(
    NodeContext node,
    DiskWatch disk,
    UsageSampler usage,
    EventDriver events,
    HistoryBook history,
    ServiceLevels serviceLevels,
    LogLevelOverrides daemonLevels
)
{
    private readonly MonitorReporter _reporter = new(node.Loggers);

    public static IEnumerable<(SeenCalls Calls, string Outcome)> Outcomes(CallLog log) =>
        log
            .Seen.Select(it =>
                (
                    it,
                    it.Denied ? "denied"
                    : it.Passed ? "passed"
                    : "refused"
                )
            )
            .Concat(log.Allowed.Seen.Select(it => (it, "allowed")));

    public async Task<SurveyReply> AnswerAsync(Question question, CancellationToken cancellationToken)
    {
        _reporter.Answering(question.Topic);
        var isWitness = question.Witness == node.Facts.Id.ToString();
        var reply = question.Topic switch
        {
            Topic.Usage => await usage.ReadAsync(question.Service, cancellationToken),
            Topic.Events => new()
            {
                Events =
                {
                    events.NewestFirst.Where(it =>
                        EventTexts.Matches(question, it) && (isWitness || !EventTexts.IsSeenByAll(it))
                    ),
                },
            },
            Topic.Calls => new() { Calls = { CallsOf(question.Service) } },
            Topic.History => new() { History = { history.Of(question.Service) } },
            Topic.Levels => Levels(question.Service, question.SetLevel),
            _ => new() { Warnings = { $"The fulcrum on {node.Facts.Name} is too old for this question." } },
        };
        // It names instances of any horde.
        if (question is { Topic: Topic.Usage, Horde.Length: 0 } && disk.Warning is { } lowDisk)
            reply.Warnings.Add(lowDisk);
        reply.Answered = 1;
        return MonitorScopes.Filter(reply, question.Horde);
    }

    private IEnumerable<CallCount> CallsOf(string service) =>
        from it in Outcomes(node.Calls)
        where ServiceNames.Matches(service, it.Calls.Caller.Name) || ServiceNames.Matches(service, it.Calls.Target.Name)
        select new CallCount
        {
            Caller = NameOf(it.Calls.Caller),
            Target = NameOf(it.Calls.Target),
            Method = it.Calls.Path.TrimStart('/'),
            Outcome = it.Outcome,
            Count = it.Calls.Count,
            LastUnixMs = it.Calls.LastUnixMs,
        };

    private string NameOf(TrustParty party) =>
        (party.Group == node.Facts.Group ? "" : $"{party.Group}/") + ServiceNames.ApiOf(party.Name);

    private SurveyReply Levels(string service, LevelSetting? set)
    {
        var reply = new SurveyReply { Processes = service.Length > 0 ? serviceLevels.CountFollowers(service) : 0 };
        try
        {
            if (set is not null)
                Set(service, set.Category, Enum.Parse<LogLevel>(set.Level), TimeSpan.FromMilliseconds(set.LeftMs));
        }
        catch (InvalidOperationException full)
        {
            reply.Warnings.Add($"{node.Facts.Name}: {full.Message}");
        }
        reply.Levels.AddRange(
            (service.Length > 0 ? serviceLevels.List([service]) : daemonLevels.List()).Select(it => new LevelSetting
            {
                Category = it.Category,
                Level = it.Level.ToString(),
                LeftMs = (long)it.ExpiresIn.TotalMilliseconds,
                Nodes = 1,
            })
        );
        return reply;
    }

    private void Set(string service, string category, LogLevel level, TimeSpan time)
    {
        if (service.Length > 0)
            serviceLevels.Set(service, category, level, time);
        else
            daemonLevels.Set(category, level, time);
        node.Events.Publish(
            "log",
            $"An operator set {(category.Length > 0 ? category : "*")}={level} in {(service.Length > 0 ? service : "fulcrum")} for {time:c}.",
            service
        );
    }
}
