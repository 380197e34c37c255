using Crux.Scheduling;

namespace Crux.Placement.Operations;

/// <summary>Chooses the nodes that one call of <c>crux logs --follow</c> reads, and says which instances that leaves out.</summary>
/// <param name="limit">The most nodes that are read at once.</param>
internal sealed class FollowedNodes(int limit)
{
    private HashSet<string> _leftOut = [];

    /// <summary>Decides after one look at the service.</summary>
    /// <param name="open">The nodes that are being read.</param>
    /// <param name="isComplete">Whether <paramref name="instances"/> are all, so that any other node has none.</param>
    public FollowStep Choose(IReadOnlyList<InstanceState> instances, IReadOnlyCollection<NodeId> open, bool isComplete)
    {
        var byNode = instances.OrderBy(instance => instance.Status.Index).ToLookup(NodeOf);
        var waiting = byNode.Select(node => node.Key).Except(open).ToList();
        var room = limit - open.Count;
        // A node whose instances have gone keeps its place until another node needs it.
        List<NodeId> close = isComplete
            ? [.. open.Where(node => !byNode.Contains(node)).Take(waiting.Count - room)]
            : [];
        room += close.Count;

        var admitted = waiting.Take(room).ToList();
        var leftOut = waiting.Skip(room).SelectMany(node => byNode[node]).ToList();
        var missed = leftOut.FindAll(instance => !_leftOut.Contains(instance.Status.Id));
        var resumed = admitted
            .SelectMany(node => byNode[node])
            .Where(instance => _leftOut.Contains(instance.Status.Id))
            .ToList();
        if (isComplete)
            _leftOut = [];
        _leftOut.UnionWith(leftOut.Select(instance => instance.Status.Id));

        List<string> warnings = [];
        if (missed is [var first, ..])
        {
            warnings.Add(
                $"At most {limit} nodes are followed, which leaves out {Describe(missed)}. "
                    + $"Follow one instance with 'crux logs {Label(first.Name, first.Status.Index)} -f', or one node with --node. "
                    + "Without --follow, all nodes are read."
            );
        }
        if (resumed.Count > 0)
            warnings.Add($"There is room now to follow {Describe(resumed)}.");
        return new FollowStep([.. admitted.Select(node => byNode[node].First())], close, warnings);
    }

    public static NodeId NodeOf(InstanceState instance) => NodeId.Read(instance.NodeId.Span);

    // A LogPart is not rewritten for a horde, and the full name is not one that its operator can use.
    private static string Label(string service, int index) => $"{HordeNames.LocalOf(service)}.{index}";

    // "web1.2, web1.5 to web1.9"
    private static string Describe(List<InstanceState> instances)
    {
        var name = instances[0].Name;
        var indexes = instances.Select(instance => instance.Status.Index).Distinct().Order();
        // Consecutive indexes have the same distance from their position.
        var ranges = indexes.Index().GroupBy(it => it.Item - it.Index, it => it.Item);
        return string.Join(
            ", ",
            ranges.Select(range =>
                range.Count() == 1
                    ? Label(name, range.First())
                    : $"{Label(name, range.First())} to {Label(name, range.Last())}"
            )
        );
    }
}
