using Crux.Intent;
using Crux.Khan.Planning;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;
using Google.Protobuf;

namespace Crux.Scheduling.Jobs;

/// <summary>Keeps the nodes of a <c>once</c> job's run in its record. A lost one may still run its index, or have finished it.</summary>
internal sealed class JobHosts
{
    /// <summary>A higher index is not recorded, and starts elsewhere when its node is lost.</summary>
    private const int MaxIndexes = 2_000;

    private readonly ServiceFacts _facts;
    private readonly Dictionary<int, JobHost> _stored;
    private readonly SortedDictionary<int, JobHost> _next = [];

    /// <param name="kept">The run's instances.</param>
    /// <param name="done">The indexes that have succeeded.</param>
    public JobHosts(
        ServiceFacts facts,
        JobRun run,
        IEnumerable<PlacedInstance> kept,
        IReadOnlySet<int> done,
        IReadOnlyList<Absence> absent
    )
    {
        _facts = facts;
        _stored = run.Hosts.DistinctBy(host => host.Index).ToDictionary(host => host.Index);
        foreach (var slot in kept.Select(it => it.Slot).Where(slot => IsRecorded(slot) && !done.Contains(slot.Index)))
            _next[slot.Index] = HostOf(slot);
        foreach (var host in _stored.Values.Where(it => !done.Contains(it.Index) && !_next.ContainsKey(it.Index)))
        {
            var node = host.NodeId.Length == NodeId.SizeBytes ? NodeId.Read(host.NodeId.Span) : default;
            if (facts.Leaving[host.Index].Contains(node))
            {
                _next[host.Index] = host;
            }
            else if (absent.FirstOrDefault(it => it.Node == node) is { } absence)
            {
                _next[host.Index] = new(host) { LostAt = host.LostAt > 0 ? host.LostAt : facts.Intent.Revision };
                LostNode = absence.Record.Name;
            }
        }
    }

    /// <summary>The name of a lost node that has an index; empty if there is none.</summary>
    public string LostNode { get; } = "";

    /// <summary>What the record should have.</summary>
    public IEnumerable<JobHost> All => _next.Values;

    /// <summary>Whether an operator has asked for another run since the nodes were lost. An apply does not count.</summary>
    public bool IsGivenUp
    {
        get
        {
            var request = _facts.Intent.JobRequests.GetValueOrDefault(_facts.Service.Name);
            var isApply = request == _facts.Intent.RevisionOf(IntentKeys.Lists + _facts.Service.List);
            return LostNode.Length > 0 && !isApply && All.All(host => request > host.LostAt);
        }
    }

    public bool IsLost(int index) => _next.GetValueOrDefault(index) is { LostAt: > 0 };

    /// <summary>Records the node of a new instance, and returns whether that may be assigned.</summary>
    /// <remarks>The record comes first, because the leader may die together with that node.</remarks>
    public bool TryClaim(Slot slot)
    {
        if (!IsRecorded(slot))
            return true;
        // If it were lost next, the run would wait for a node that never had the instance.
        if (_facts.Nodes[slot.Node].AwaySince is not null)
            return false;
        _next[slot.Index] = HostOf(slot);
        return _next[slot.Index].Equals(_stored.GetValueOrDefault(slot.Index));
    }

    private static JobHost HostOf(Slot slot) =>
        new() { Index = slot.Index, NodeId = ByteString.CopyFrom(slot.Node.ToArray()) };

    // With 'on', no other node takes an instance over anyway.
    private bool IsRecorded(Slot slot) =>
        _facts.Service.Statement is { Schedule: null, On: null } && slot.Index < MaxIndexes;
}
