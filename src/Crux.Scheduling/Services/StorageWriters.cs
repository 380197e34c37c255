using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Services;

/// <summary>What the instances of a new image have done to the storage of the way back, at one step of a rollout.</summary>
/// <remarks>
/// The older image starts at an index only when each such instance has stopped there, and its node has found no change after that.
/// A look at a running instance is not enough: Redis, for one, writes its files when it is told to stop.
/// </remarks>
public sealed class StorageWriters
{
    /// <summary>So that the record stays small. With so many, the rollout counts as one that has written.</summary>
    private const int MaxWriters = 2_000;

    private readonly ServiceVersions _versions;
    private readonly ServiceFacts _facts;
    private readonly SortedSet<int> _written = [];
    private readonly List<StorageWriter> _open = [];

    public StorageWriters(ServiceFacts facts)
    {
        _versions = facts.Versions;
        _facts = facts;
        if (_versions.Record is not { IsUnderWay: true } record || (record.Writers.Count == 0 && !TriesOtherImage))
            return;

        var known = record.Writers.Concat(ListAssigned()).ToLookup(it => it.HasWritten);
        _written.UnionWith(known[true].Select(it => it.Index));
        foreach (var writer in known[false].DistinctBy(it => it.Id))
            Follow(writer);
        _open.RemoveAll(it => _written.Contains(it.Index));
    }

    public bool HasWritten => _written.Count > 0 || _open.Count >= MaxWriters;

    /// <summary>Whether the nodes have found no change so far.</summary>
    public bool AllowRevert => !HasWritten && !AwaitsNode;

    /// <summary>Whether the older image may start at every index.</summary>
    public bool AreGone => _written.Count + _open.Count == 0;

    /// <summary>Whether a node has yet to look at the storage of an instance.</summary>
    private bool AwaitsNode { get; set; }

    private bool TriesOtherImage =>
        _versions is { Record.IsGuarded: true, Effective: { } next, Previous: { } previous }
        && UnsharedStorage.PassesToOtherImage(previous, next);

    public bool HasWrittenAt(int index) => _written.Contains(index);

    /// <summary>Whether a version may start at an index.</summary>
    public bool Admit(ListedService version, int index) =>
        version.Artifact.Checksum != _versions.Previous?.Artifact.Checksum
        || !(_written.Contains(index) || _open.Exists(it => it.Index == index));

    /// <summary>The value of <see cref="Assignment.WatchedStorage"/> for a new instance.</summary>
    public IEnumerable<string> ListWatched(ListedService version, int index) =>
        TriesOtherImage && version.Digest == _versions.Effective!.Digest
            ? UnsharedStorage
                .ListOwn(version, index, _facts.Intent)
                .Intersect(UnsharedStorage.ListOwn(_versions.Previous!, index, _facts.Intent))
            : [];

    /// <summary>Puts them into the rollout's next record.</summary>
    public void WriteTo(RolloutRecord next)
    {
        next.ForgetWriters();
        if (AreGone || !next.IsUnderWay || _versions.Previous is not { } previous)
            return;
        var written = _written.Select(index => new StorageWriter { Index = index, HasWritten = true });
        next.Writers.AddRange(written.Concat(_open).Take(MaxWriters));
        next.WritersReplace = previous.Artifact.Checksum;
    }

    // The way back's own instances were watched in their rollout.
    private IEnumerable<StorageWriter> ListAssigned() =>
        from instance in TriesOtherImage ? _facts.Instances : []
        let assignment = instance.Assignment
        where assignment.WatchedStorage.Count > 0 && assignment.Digest != _versions.Previous!.Digest
        select new StorageWriter
        {
            Index = assignment.Index,
            Id = assignment.Id,
            NodeId = MoveRecords.BytesOf(instance.Node),
        };

    private void Follow(StorageWriter writer)
    {
        var node = _facts.Nodes.GetValueOrDefault(MoveRecords.NodeOf(writer.NodeId));
        var instance = node?.Instances.GetValueOrDefault(writer.Id);
        // Its node may yet report.
        if (instance is null && _facts.Restraint == Restraint.Starting)
        {
            _open.Add(writer);
            AwaitsNode = true;
            return;
        }
        // Nobody can tell any more what it has done, and another node may have a copy of the result.
        if (instance is null)
        {
            if (writer.HasStarted)
                _written.Add(writer.Index);
            return;
        }

        var isAway = node!.AwaySince is not null;
        var change = instance.Report?.Status.StorageChange;
        if (change == StorageChange.Made)
        {
            _written.Add(writer.Index);
            return;
        }
        if (change == StorageChange.None && instance.HasExited)
            return;
        var hasStarted = writer.HasStarted || isAway || instance.Report is { Started: true };
        _open.Add(new(writer) { HasStarted = hasStarted });
        AwaitsNode |= hasStarted && (isAway || change != StorageChange.None);
    }
}
