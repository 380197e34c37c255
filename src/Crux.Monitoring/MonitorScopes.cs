using Crux.Hordes.Scopes;
using Crux.Intent.Hordes;
using Crux.Scheduling;

namespace Crux.Monitoring;

/// <summary>Limits overviews and surveys to a horde.</summary>
internal static class MonitorScopes
{
    public static void AddTo(ScopeTable table)
    {
        table.Add<StateRequest, Overview>(
            MonitorDesk.Descriptor,
            "GetOverview",
            HordeRights.View,
            PlacementScopes.Limit,
            (reply, call) =>
            {
                PlacementScopes.Limit(reply.State, call);
                var serving = reply
                    .ServingByService.Where(it => call.Owns(it.Key))
                    .ToDictionary(it => HordeNames.LocalOf(it.Key), it => it.Value);
                reply.ServingByService.Clear();
                reply.ServingByService.Add(serving);
            }
        );
        table.Add<SurveyRequest, SurveyReply>(MonitorDesk.Descriptor, "Survey", HordeRights.View, Limit, Limit);
        table.Add<SurveyRequest, SurveyReply>(MonitorDesk.Descriptor, "SetLevel", HordeRights.Deploy, Limit, Limit);
    }

    /// <summary>Removes what concerns others. Each node does it before the answer is cut to its limit.</summary>
    public static SurveyReply Filter(SurveyReply reply, string horde)
    {
        if (horde.Length == 0)
            return reply;
        HordeCall.Keep(reply.Instances, it => HordeNames.HordeOf(it.Service) == horde);
        HordeCall.Keep(reply.Events, it => HordeNames.HordeOf(it.Service) == horde);
        HordeCall.Keep(reply.Calls, it =>
            it.Caller.StartsWith($"{horde}/", StringComparison.Ordinal)
            || it.Target.StartsWith($"{horde}/", StringComparison.Ordinal)
        );
        return reply;
    }

    private static void Limit(SurveyRequest request, HordeCall call)
    {
        var question = request.Question ??= new();
        // Without a service, the levels are those of the daemons.
        call.Demand(
            question.Topic is Topic.Usage or Topic.Events or Topic.Calls
                || question is { Topic: Topic.Levels or Topic.History, Service.Length: > 0 }
        );
        call.Audit = question.SetLevel is { } set
            ? $"log level of {question.Service}: {set.Category}={set.Level}"
            : null;
        (question.Horde, question.Service) = (
            call.Horde,
            question.Topic == Topic.Calls ? question.Service : call.QualifyFilter(question.Service)
        );
    }

    private static void Limit(SurveyReply reply, HordeCall call)
    {
        var members = call.Members.Select(member => member.Name).ToHashSet();
        HordeCall.Keep(Filter(reply, call.Horde).Nodes, node => members.Contains(node.Name));
        call.Localize(reply);
    }
}
