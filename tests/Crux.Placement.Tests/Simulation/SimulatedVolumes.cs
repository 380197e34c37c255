using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Scheduling;

namespace Crux.Placement.Tests.Simulation;

/// <summary>A model of a node's part in moves, in which each change of its disk takes one step. An instance's data is a count of rows.</summary>
internal sealed class SimulatedVolumes(SimulatedNode node)
{
    private readonly SortedDictionary<(string Owner, ulong Id), Copy> _incoming = [];
    private readonly SortedDictionary<(string Owner, ulong Id), CopyStage> _stages = [];

    /// <summary>By owner.</summary>
    public Dictionary<string, int> Rows { get; } = [];

    public Dictionary<string, ulong> Seals { get; } = [];

    /// <summary>Of the last share that this run of the daemon has got.</summary>
    public IReadOnlyList<MoveDuty> Duties { get; set; } = [];

    public bool IsFull { get; set; }

    public int IncomingCount => _incoming.Count;

    public static string OwnerOf(string instance, int index) => $"{ServiceNames.ApiOf(instance)}.{index}";

    public void Restart()
    {
        Duties = [];
        _stages.Clear();
    }

    /// <summary>Whether the node knows the sizes of its volumes.</summary>
    public bool IsMeasured { get; set; } = true;

    public VolumeStatus Describe(string id)
    {
        var status = new VolumeStatus { Id = id, Seal = Seals.GetValueOrDefault(id[..id.LastIndexOf('.')]) };
        return IsMeasured ? new(status) { Bytes = 1 } : status;
    }

    /// <summary>Why its node can't move volumes; empty if it can.</summary>
    public string Obstacle { get; set; } = "";

    /// <summary>The folders whose volumes a one-off command has.</summary>
    public List<string> OneOffOwners { get; } = [];

    public MoveReport Report() =>
        new()
        {
            Obstacle = Obstacle,
            OneOffOwners = { OneOffOwners },
            Incoming =
            {
                _incoming.Select(it => new MoveProgress
                {
                    Owner = it.Key.Owner,
                    Id = it.Key.Id,
                    Stage = _stages.GetValueOrDefault(
                        it.Key,
                        it.Value.IsComplete ? CopyStage.Complete : CopyStage.Copying
                    ),
                    Problem = _stages.GetValueOrDefault(it.Key) == CopyStage.Failed ? "The copy has failed." : "",
                }),
            },
        };

    public void Step(IReadOnlyList<SimulatedNode> nodes)
    {
        var receiving = Duties
            .Where(duty => duty.Task is MoveTask.Receive or MoveTask.Finish)
            .Select(duty => (duty.Owner, duty.Id));
        foreach (var key in _stages.Keys.Except(receiving).ToList())
            _stages.Remove(key);
        foreach (var duty in Duties)
        {
            var key = (duty.Owner, duty.Id);
            var isSealed = Seals.GetValueOrDefault(duty.Owner) == duty.Id;
            if (duty.Task is MoveTask.Receive or MoveTask.Finish)
                Receive(duty, nodes.Single(it => it.Id == NodeId.Read(duty.PeerId.Span)));
            else if (duty.Task == MoveTask.Discard)
                _incoming.Remove(key);
            else if (duty.Task == MoveTask.Unseal && isSealed)
                Seals.Remove(duty.Owner);
            else if (duty.Task == MoveTask.Expire && isSealed)
                Remove(duty.Owner);
            else if (duty.Task == MoveTask.Activate && _incoming.Remove(key, out var copy))
                Activate(duty.Owner, copy);
        }
    }

    private void Receive(MoveDuty duty, SimulatedNode source)
    {
        var key = (duty.Owner, duty.Id);
        var isLast = duty.Task == MoveTask.Finish;
        if (
            _incoming.TryAdd(key, new Copy(duty.Volumes, 0, false))
            || _incoming[key].IsComplete
            || _stages.GetValueOrDefault(key) == CopyStage.Failed
        )
            return;
        var from = source.Disk;
        if (IsFull || !source.IsPowered)
        {
            _stages[key] = IsFull || isLast ? CopyStage.Failed : CopyStage.Copying;
            return;
        }
        if (!from.Duties.Any(it => (it.Owner, it.Id) == key && (it.Task == MoveTask.Seal || !isLast)))
            return;
        if (isLast && from.Seals.GetValueOrDefault(duty.Owner) != duty.Id)
        {
            if (!source.Specs.Any(spec => spec.VolumeOwners.Contains(duty.Owner)))
                from.Seals[duty.Owner] = duty.Id;
            return;
        }
        _incoming[key] = new Copy(duty.Volumes, from.Rows.GetValueOrDefault(duty.Owner), isLast);
        _stages[key] = isLast ? CopyStage.Complete : CopyStage.CaughtUp;
    }

    private void Activate(string owner, Copy copy)
    {
        Assert.True(
            copy.IsComplete && (Seals.ContainsKey(owner) || !Rows.ContainsKey(owner)),
            $"{node.Name} can't activate {owner}."
        );
        Remove(owner);
        Rows[owner] = copy.Rows;
        node.Volumes.UnionWith(copy.Names.Select(name => $"{owner}.{name}"));
    }

    private void Remove(string owner)
    {
        Rows.Remove(owner);
        Seals.Remove(owner);
        node.Volumes.RemoveWhere(id => id.StartsWith($"{owner}.", StringComparison.Ordinal));
    }

    private sealed record Copy(IReadOnlyList<string> Names, int Rows, bool IsComplete);
}
