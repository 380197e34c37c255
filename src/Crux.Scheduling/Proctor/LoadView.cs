namespace Crux.Scheduling.Proctor;

/// <summary>Describes the load of a service for <c>crux ps</c> and <c>crux why</c>.</summary>
internal static class LoadView
{
    /// <summary>Null unless the service follows its load.</summary>
    public static LoadState? Of(ServiceOutcome outcome, ProctorSnapshot snapshot, bool withHistory)
    {
        var statement = outcome.Versions!.Effective!.Statement;
        if (!statement.FollowsLoad)
            return null;
        var rule = statement.Program.Load;
        var status = snapshot.Load.GetValueOrDefault(outcome.Name);
        var state = new LoadState
        {
            Asleep = statement.Sleeps && outcome.Plan!.Wanted == 0,
            CpuTarget = rule.CpuPercent,
            RequestsTarget = rule.Requests,
            DownAfterMs = rule.Scales ? (long)rule.DownAfter.TotalMilliseconds : 0,
            SleepAfterMs = statement.Sleeps ? (long)rule.SleepAfter.TotalMilliseconds : 0,
            Limit = status?.Limit ?? LoadLimit.None,
            Shortage = status is { Limit: LoadLimit.Room } ? status.Shortage : "",
            Decisions = { status?.Record.Decisions.Take(withHistory ? int.MaxValue : 1) ?? [] },
        };
        if (status?.CpuPercent is { } percent)
            state.CpuPercent = percent;
        if (status?.Requests is { } requests)
            state.Requests = requests;
        return state;
    }
}
