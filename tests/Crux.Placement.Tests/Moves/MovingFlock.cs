using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;
using Crux.Scheduling.Volumes;

namespace Crux.Placement.Tests.Moves;

/// <summary>A simulated flock in which each process of web1 commits a row at every step, and must find all earlier ones.</summary>
internal sealed class MovingFlock
{
    private readonly Dictionary<string, int> _committed = [];

    public MovingFlock(string list = "run web1 { volume data }", int nodes = 4)
    {
        Flock = new SimulatedFlock(nodes) { Invariant = Commit };
        Flock.Apply(list);
        Flock.RunUntil("done");
    }

    public SimulatedFlock Flock { get; }

    public List<SimulatedNode> Nodes => Flock.Nodes;

    public IEnumerable<VolumeState> States =>
        StateView.Of(Flock.Proctor.Snapshot, new() { IncludeVolumes = true }).Volumes;

    public string Volumes =>
        string.Join(", ", States.Select(it => $"{it.Id} {it.Node} {(it.IsOldCopy ? "moved" : it.State)}").Order());

    public VolumeMove? MoveOf(int index = 0) => Flock.Proctor.Intent.Moves.GetValueOrDefault($"web1.{index}");

    /// <summary>Does nothing if <c>crux volume move</c> would be refused.</summary>
    public void Request(string to = "", int index = 0, bool forDrain = false)
    {
        var intent = IntentSnapshot.Of(Flock.Store.List());
        var moves = MoveRequests.Try(new(intent, SimulatedFlock.Signatures), $"web1.{index}", to, 0, out _);
        foreach (var move in moves.Values)
            move.ForDrain = forDrain;
        if (moves.Count > 0)
            Flock.Commit(MoveRequests.Store(intent, moves).Writes);
    }

    public void Cancel(int index = 0)
    {
        if (MoveOf(index) is { } move && move.CanUndo())
            Flock.Commit(MoveRecords.Store(Flock.Proctor.Intent, $"web1.{index}", move.Undo("Cancelled.")).Writes);
    }

    /// <summary>Runs until no move is under way, and returns how the last one of index 0 has ended.</summary>
    public string Finish()
    {
        Flock.RunUntil(() => !Flock.Proctor.Intent.Moves.Values.Any(move => move.IsUnderWay()));
        Flock.Run(5);
        return $"{MoveOf()?.Phase} {MoveOf()?.Problem}".TrimEnd();
    }

    private void Commit()
    {
        var running = Flock
            .Running("web1")
            .ConvertAll(it => (it.Node, Owner: SimulatedVolumes.OwnerOf(it.Status.Instance, it.Status.Index)));
        Assert.Distinct(running.Select(it => it.Owner));
        foreach (var (node, owner) in running)
        {
            var rows = _committed.GetValueOrDefault(owner);
            Assert.True(
                rows == node.Disk.Rows.GetValueOrDefault(owner),
                $"{owner} lacks rows on {node.Name}: {Volumes}"
            );
            _committed[owner] = node.Disk.Rows[owner] = rows + 1;
        }
    }
}
