using Google.Protobuf.Collections;

namespace Crux.Monitoring.Surveys;

/// <summary>Merges answers into one that keeps to the question's limit.</summary>
public static class SurveyMerge
{
    /// <summary>The highest limit of a question.</summary>
    public const int MaxLimit = 2_000;

    private const int MaxNamed = 5;

    /// <summary>The same text from another node within this time is the same event.</summary>
    private const int SameEventMs = 5_000;

    /// <summary>Whether two nodes recorded the same event.</summary>
    public static bool IsCopy(FlockEvent one, FlockEvent other) =>
        Math.Abs(one.UnixMs - other.UnixMs) <= SameEventMs && one.Node != other.Node && one.Text == other.Text;

    internal static SurveyReply Of(Question question, IEnumerable<SurveyReply> answers)
    {
        var all = new SurveyReply();
        foreach (var answer in answers)
        {
            var sums = (all.Answered + answer.Answered, all.Missing + answer.Missing, all.Processes + answer.Processes);
            all.MergeFrom(answer);
            (all.Answered, all.Missing, all.Processes) = sums;
        }
        Keep(all.MissingNodes, all.MissingNodes.Order(StringComparer.Ordinal), MaxNamed);
        Keep(all.Warnings, all.Warnings.Distinct(), MaxNamed);
        Keep(all.History, History.HistoryPoints.Sum(all.History), MaxLimit);
        var instances = all
            .Instances.OrderByDescending(it => question.ByMemory ? 0 : it.Cpu)
            .ThenByDescending(it => it.MemoryBytes);
        var calls = all
            .Calls.GroupBy(it => (it.Caller, it.Target, it.Method, it.Outcome))
            .Select(same => new CallCount(same.First())
            {
                Count = same.Aggregate(0UL, (sum, it) => sum + it.Count),
                LastUnixMs = same.Max(it => it.LastUnixMs),
            })
            .OrderByDescending(it => it.Outcome is "denied" or "refused")
            .ThenByDescending(it => it.Count);
        var levels = all
            .Levels.GroupBy(it => (it.Category, it.Level))
            .Select(same => new LevelSetting(same.MaxBy(it => it.LeftMs)) { Nodes = same.Sum(it => it.Nodes) })
            .OrderBy(it => it.Category, StringComparer.Ordinal);
        all.Truncated |=
            Keep(all.Instances, instances, question.Limit)
            | Keep(all.Events, Distinct(all.Events).Reverse(), question.Limit)
            | Keep(all.Calls, calls, question.Limit)
            | Keep(all.Levels, levels, MaxLimit);
        return all;
    }

    internal static SurveyReply Missing(IReadOnlyCollection<SurveyNode> nodes) =>
        new() { Missing = nodes.Count, MissingNodes = { nodes.Take(MaxNamed).Select(node => node.Name) } };

    // The oldest first. Events of one millisecond keep their order.
    private static IEnumerable<FlockEvent> Distinct(IEnumerable<FlockEvent> newestFirst)
    {
        var last = new Dictionary<string, FlockEvent>();
        foreach (var happened in newestFirst.Reverse().OrderBy(it => it.UnixMs))
        {
            if (!last.TryGetValue(happened.Text, out var same) || !IsCopy(same, happened))
                yield return last[happened.Text] = happened;
        }
    }

    // Returns whether items were dropped.
    private static bool Keep<T>(RepeatedField<T> field, IEnumerable<T> ordered, int limit)
    {
        var kept = ordered.Take(limit + 1).ToList();
        field.Clear();
        field.AddRange(kept.Take(limit));
        return kept.Count > limit;
    }
}
