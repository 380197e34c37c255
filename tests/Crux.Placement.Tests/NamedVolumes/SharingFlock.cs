using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;
using Crux.Scheduling.Volumes;

namespace Crux.Placement.Tests.NamedVolumes;

/// <summary>A simulated flock in which each process adds a row to the folders that it writes to at every step, and must find all earlier ones.</summary>
internal sealed class SharingFlock
{
    /// <summary>Two services and a job share two volumes. The replicas of the worker also have one each.</summary>
    public const string Shop = """
        volume static
        volume uploads
        volume pgdata
        run db1 { exec "/db"
          mount pgdata }
        once migrate1 after db1 { exec "/quit"
          mount static }
        run app1 after migrate1 { exec "/app"
          mount static
          mount uploads }
        run worker1 x2 after migrate1 { exec "/worker"
          mount uploads
          volume scratch }
        run nginx1 after app1 { exec "/nginx"
          mount static read-only
          mount uploads read-only }
        """;

    private readonly Dictionary<string, int> _committed = [];

    public SharingFlock(string list = Shop, int nodes = 3)
    {
        Flock = SimulatedContainers.NewFlock(nodes);
        Flock.Invariant = Commit;
        Flock.Run(3);
        Apply(list);
    }

    public SimulatedFlock Flock { get; }

    public List<SimulatedNode> Nodes => Flock.Nodes;

    public List<VolumeState> States =>
        [.. StateView.Of(Flock.Proctor.Snapshot, new() { IncludeVolumes = true }).Volumes];

    /// <summary>The ids of the copies that count.</summary>
    public string Ids =>
        string.Join(' ', States.Where(it => !it.IsOldCopy).Select(it => it.Id).Order(StringComparer.Ordinal));

    /// <summary>The most processes of each service that have run at the same time.</summary>
    public Dictionary<string, int> Peaks { get; } = [];

    public bool IsMoving => Flock.Proctor.Intent.Moves.Values.Any(move => move.IsUnderWay());

    /// <summary>Fails if <c>crux apply</c> would be refused.</summary>
    public void Apply(string list, params string[] flags)
    {
        Assert.Empty(Objections(list).ExceptBy(flags, it => it.Flag));
        Flock.Apply(list);
        Flock.Run(40);
    }

    public List<ListObjection> Objections(string list, string name = "shop") =>
        [.. Flock.Preview(new() { List = new(SimulatedFlock.Body(list)) { Name = name } }).Objections];

    public void Delete()
    {
        Flock.Commit(ListChange.Delete(Flock.Proctor.Intent, "shop").ToTransaction(allowsStop: false, default).Writes);
        Flock.Run(10);
    }

    public SimulatedNode NodeOf(string service) => Flock.Running(service).Select(it => it.Node).Distinct().Single();

    /// <summary>Returns why it is refused; empty if it is not.</summary>
    public string Move(string owner, string to = "")
    {
        var intent = IntentSnapshot.Of(Flock.Store.List());
        var moves = MoveRequests.Try(new(intent, SimulatedFlock.Signatures), owner, to, 0, out var problem);
        if (moves.Count > 0)
            Flock.Commit(MoveRequests.Store(intent, moves).Writes);
        return problem;
    }

    public void Cancel(string owner)
    {
        if (Flock.Proctor.Intent.Moves.GetValueOrDefault(owner) is { } move && move.CanUndo())
            Flock.Commit(MoveRecords.Store(Flock.Proctor.Intent, owner, move.Undo("Cancelled.")).Writes);
    }

    /// <summary>Runs until no move is under way, and returns how the last ones have ended.</summary>
    public string Finish()
    {
        Flock.RunUntil(() => !IsMoving);
        Flock.Run(5);
        return string.Join(
            ", ",
            Flock.Proctor.Intent.Moves.Values.Select(it => $"{it.Phase} {it.Problem}".TrimEnd()).Distinct()
        );
    }

    /// <summary>For a volume that an operator has given up.</summary>
    public void Forget(string owner) => _committed.Remove(owner);

    private void Commit()
    {
        var running = Nodes
            .SelectMany(node =>
                node.Specs.IntersectBy(node.Running.Select(it => it.Id), it => it.Id).Select(spec => (node, spec))
            )
            .ToList();
        foreach (var (service, count) in running.CountBy(it => ServiceNames.ApiOf(it.spec.Instance)))
            Peaks[service] = Math.Max(count, Peaks.GetValueOrDefault(service));
        foreach (var (node, spec) in running)
        {
            foreach (var owner in spec.VolumeOwners)
                Assert.True(
                    _committed.GetValueOrDefault(owner) == node.Disk.Rows.GetValueOrDefault(owner),
                    $"{spec.Id} finds {owner} without some of its rows on {node.Name}."
                );
            foreach (var owner in spec.WrittenVolumes.Select(id => id.Owner).Distinct())
                _committed[owner] = node.Disk.Rows[owner] = _committed.GetValueOrDefault(owner) + 1;
        }
    }
}
