using Crux.Monitoring;
using Crux.Monitoring.History;
using Crux.Monitoring.Surveys;
using Crux.Operations.Monitoring;

namespace Crux.Operations.Views;

/// <summary>The last hour of one service, from the nodes that answer now.</summary>
/// <param name="Points">The oldest first. A step without a reading is left out.</param>
public sealed record HistoryView(
    long UntilUnixMs,
    long StepMs,
    List<HistoryView.Point> Points,
    List<HistoryView.Mark> Marks,
    List<string> Warnings
)
{
    /// <summary>Some nodes may not have read the newest step yet, and its sum would look like a drop.</summary>
    private const long SettleMs = 2_000;

    public static async Task<HistoryView> ReadAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    )
    {
        var monitor = new MonitorClient(session, session.Node);
        var service = filter.Service;
        if (service.Length == 0)
            throw new Failure(ExitCode.Usage, "Name a service in the query: ?service=web1");
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var events = new Question
        {
            Topic = Topic.Events,
            Service = service,
            SinceUnixMs = now - HistoryPoints.KeptMs,
            Limit = SurveyMerge.MaxLimit,
        };
        var replies = await Task.WhenAll(
            monitor.AskAsync(new() { Topic = Topic.History, Service = service }, cancellationToken),
            monitor.AskAsync(events, cancellationToken)
        );
        return Of(now, replies[0], replies[1]);
    }

    public static HistoryView Of(long now, SurveyReply history, SurveyReply events)
    {
        var points = HistoryPoints
            .Sum(history.History)
            .Where(it => it.UnixMs > now - HistoryPoints.KeptMs && it.UnixMs <= now - SettleMs);
        var marks = events
            .Events.Reverse()
            .Select(it => new Mark(it.UnixMs, KindOf(it), it.Text))
            .Where(mark => mark.Kind.Length > 0);
        var warnings = history
            .Warnings.Union(events.Warnings)
            .Concat(events.Truncated ? ["Only the newest events are marked."] : []);
        return new(now, HistoryPoints.StepMs, [.. points.Select(PointOf)], [.. marks], [.. warnings]);
    }

    // The ingress and the C# library may have counted the same request.
    private static Point PointOf(HistoryPoint it) =>
        new(
            it.UnixMs,
            it.Instances,
            it.Instances > 0 ? Math.Round(it.Cpu, 4) : null,
            it.Instances > 0 ? it.MemoryBytes : null,
            Math.Max(it.Routed, it.Served),
            Math.Max(it.RoutedErrors, it.ServedErrors)
        );

    private static string KindOf(FlockEvent happened) =>
        happened switch
        {
            { Kind: "rollout", Trouble: true } => "revert",
            { Kind: "rollout" } when happened.Text.Contains(") began: ", StringComparison.Ordinal) => "rollout",
            { Kind: "instance", Trouble: true }
                when happened.Text.Split(' ') is [_, "on", _, "ended" or "failed:", ..] => "crash",
            _ => "",
        };

    /// <param name="Cpu">In cores; null if no instance was read.</param>
    /// <param name="Requests">In this step.</param>
    public sealed record Point(long UnixMs, int Instances, double? Cpu, long? MemoryBytes, long Requests, long Errors);

    /// <param name="Kind">"rollout", "revert" or "crash".</param>
    public sealed record Mark(long UnixMs, string Kind, string Text);
}
