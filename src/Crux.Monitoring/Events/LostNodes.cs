using System.Collections.Concurrent;
using Crux.Machines.Flock.Events;
using Crux.Node.Systems;

namespace Crux.Monitoring.Events;

/// <summary>The members that fell silent in the last hour. The flock drops them within seconds, but an operator should still see them.</summary>
/// <remarks>One writer; readers on any thread.</remarks>
internal sealed class LostNodes(NodeContext node)
{
    /// <summary>Older departures are forgotten.</summary>
    private const int MaxDepartures = 1_024;

    /// <summary>A warning only counts further nodes.</summary>
    private const int MaxNamed = 5;

    private static readonly TimeSpan ShownFor = TimeSpan.FromHours(1);

    private readonly ConcurrentQueue<(MemberLeft Left, Instant At)> _departures = [];

    public void Add(MemberLeft left)
    {
        _departures.Enqueue((left, node.Clock.Now()));
        if (_departures.Count > MaxDepartures)
            _departures.TryDequeue(out _);
    }

    /// <summary>Says what a survey of the whole flock's past lacks, since it asks only members; null if nothing.</summary>
    public string? FindGap(SurveyRequest request)
    {
        var isOfPast = request.Question is { Topic: Topic.Events or Topic.Calls or Topic.History, Horde: "" };
        if (!isOfPast || request.Nodes.Count > 0)
            return null;
        var names = List().Select(it => it.Name).ToList();
        if (names.Count == 0)
            return null;
        var more = names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "";
        var loss = names.Count == 1 ? "is lost, so what it" : "are lost, so what they";
        return $"{string.Join(", ", names.Take(MaxNamed))}{more} {loss} recorded is missing. See 'crux doctor'.";
    }

    public IEnumerable<LostNode> List()
    {
        var present = node.View.Current.Members.Select(member => member.Address).ToHashSet();
        return from it in _departures.Reverse().DistinctBy(it => it.Left.Member.Address)
            let member = it.Left.Member
            where
                it.Left.Why == Departure.Evicted
                && node.Clock.Now() - it.At < ShownFor
                && !present.Contains(member.Address)
                && node.View.Current.Find(member.Id) is null
            select new LostNode
            {
                Name = member.Name,
                Rack = member.Rack,
                Address = member.Address.ToString(),
            };
    }
}
