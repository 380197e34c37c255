namespace Crux.Pastiche.Tasks;

/// <summary>The progress of one task on its nodes.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class TaskBoard
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, NodeProgress> _changes = [];
    private readonly HashSet<string> _finished = [];

    /// <summary>Ignored for a node that has finished.</summary>
    public void Report(NodeProgress progress)
    {
        lock (_gate)
        {
            if (progress.Outcome.Length > 0 ? _finished.Add(progress.NodeId) : !_finished.Contains(progress.NodeId))
                _changes[progress.NodeId] = progress;
        }
    }

    public void Fail(Holder node, string problem) =>
        Report(
            new NodeProgress
            {
                NodeId = node.NodeId,
                Name = node.Name,
                Outcome = "failed",
                Problem = problem,
            }
        );

    public List<Holder> Unfinished(IEnumerable<Holder> nodes)
    {
        lock (_gate)
            return [.. nodes.Where(node => !_finished.Contains(node.NodeId))];
    }

    /// <summary>What has changed since the last call.</summary>
    public TaskProgress TakeChanges()
    {
        lock (_gate)
        {
            var progress = new TaskProgress { Nodes = { _changes.Values } };
            _changes.Clear();
            return progress;
        }
    }
}
