using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Khan.Planning;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;
using Google.Protobuf;
using static Crux.Scheduling.Places.PlaceRules;

namespace Crux.Scheduling.Places;

/// <summary>Keeps the <see cref="PlaceRecord"/> of one service during one step.</summary>
/// <remarks>
/// Three rules follow from that record:
/// an instance that has ended does not run again, on any node, until its settings change or an operator asks;
/// a single instance waits for its silent node;
/// and an instance gets the files of the last one of its version on its node.
/// </remarks>
public sealed class PlaceBook
{
    /// <summary>Group info gets the lowest indexes. A new proctor learns the others from the nodes that it hears.</summary>
    private const int MaxStoredPlaces = 500;

    private readonly ServiceVersions _versions;
    private readonly ServicePlan _plan;
    private readonly IntentSnapshot _intent;
    private readonly NodeBook _book;
    private readonly IReadOnlyList<Absence> _absent;

    /// <param name="known">The record after the last step, which group info may not have yet; null to read it from there.</param>
    public PlaceBook(
        ServiceVersions versions,
        ServicePlan plan,
        PlaceRecord? known,
        IntentSnapshot intent,
        NodeBook book,
        IReadOnlyList<Absence> absent,
        Instant now
    )
    {
        _versions = versions;
        _plan = plan;
        _intent = intent;
        _book = book;
        _absent = absent;
        if (!IsRecorded(Service))
            return;
        var before = known ?? intent.Places.GetValueOrDefault(Service.Name);
        Record = before is { Version: PlaceRules.Version } ? before.Clone() : new() { Version = PlaceRules.Version };
        Observe(Record);
        Wait = FindWait(Record, now);
    }

    /// <summary>Null for a service that has none.</summary>
    public PlaceRecord? Record { get; }

    /// <summary>The silent node that a new instance waits for, and until when; null if there is none.</summary>
    public (string Text, Instant Until)? Wait { get; }

    private Service Service => _versions.Effective!.Statement;

    /// <summary>The write that gives group info a service's record, or deletes it. None if it has that already.</summary>
    public static IEnumerable<InfoWrite> Store(string service, PlaceRecord? record, IntentSnapshot intent)
    {
        var stored = intent.Places.GetValueOrDefault(service);
        if (record is { Places.Count: > MaxStoredPlaces })
            record = new() { Version = record.Version, Places = { record.Places.Take(MaxStoredPlaces) } };
        if (record is { Places.Count: 0, Home: null })
            record = null;
        return Equals(record, stored) || stored?.Version > PlaceRules.Version
            ? []
            : [new(IntentKeys.Places + service, record?.ToByteArray())];
    }

    /// <summary>The stopped instances of a service whose files nothing will use any more.</summary>
    public static IEnumerable<InstanceRecord> ListUnusedFiles(string service, PlaceRecord? record, NodeBook book)
    {
        var records = book.RecordsOf(service);
        var stopped = records
            .Where(it => it is { Assignment: null, Report: { Assignment: null, Status.KeepsFiles: true } })
            .ToList();
        if (stopped.Count == 0)
            return [];
        var used = (record?.Places ?? [])
            .Select(place => place.FilesOf)
            .Append(record?.Home?.FilesOf)
            .Concat(records.Select(it => it.Assignment?.Continues))
            .ToHashSet();
        return stopped.Where(it => !used.Contains(it.Id));
    }

    /// <summary>How the last instance of a slot has ended, if that must not run again; otherwise null.</summary>
    public InstanceResult? ResultOf(Slot slot, ListedService version) =>
        Find(slot, version) is { } place && !_intent.HasRestarted(Service.Name, place.Restart) ? place.Result : null;

    /// <summary>The id of the instance whose files a new one takes over; empty if there is none. Call it after the step's stops.</summary>
    public string FilesFor(Slot slot, ListedService version)
    {
        var place = new[] { Find(slot, version), Record?.Home }.FirstOrDefault(it =>
            it?.Digest == version.Digest && NodeOf(it) == slot.Node
        );
        // Two containers never have the same files at once, so one that overlaps with the old one starts from its image.
        var holder = _book.Nodes[slot.Node].Instances.GetValueOrDefault(place?.FilesOf ?? "");
        return holder is { Assignment: null } ? holder.Id : "";
    }

    /// <summary>Takes in the step's assignments, and forgets what no instance will ask for.</summary>
    /// <param name="retried">Instances that have failed through no fault of their own, and get another start.</param>
    public void Conclude(IEnumerable<PlacedInstance> retried)
    {
        if (Record is not { } record)
            return;
        Observe(record);
        foreach (var instance in retried)
            FindExact(record, instance.Slot, instance.Assignment.Digest)?.Result = null;
        // As with 'docker compose stop' and 'start', the files stay, and the program runs again.
        var isStopped = _plan.Wanted == 0 && Service is { CountsNodes: false, Program.Beside: null };
        foreach (var place in record.Places.Where(_ => isStopped))
            place.Result = null;

        var indexes = _plan.Slots.Select(slot => slot.Index).ToHashSet();
        var assigned = _book.InstancesOf(Service.Name).Select(it => it.Assignment.Index).ToHashSet();
        var isSettled = _plan is { Slots.Count: > 0, Unplaced: 0 } && assigned.SetEquals(indexes);
        var kept = record
            .Places.Where(place => place.MayRun || MayRunAgain(place))
            .Where(place => Service.On is null ? !isSettled || indexes.Contains(place.Index) : IsExpected(place))
            .OrderBy(place => place.Index)
            .ToList();
        record.Places.Clear();
        record.Places.AddRange(kept);
    }

    private static InstanceResult? ResultOf(InstanceRecord instance) =>
        instance.Report is { Started: true, Status: { Phase: InstancePhase.Exited or InstancePhase.Failed } status }
            ? new() { Failed = status.Phase == InstancePhase.Failed, LastExit = status.LastExit }
            : instance.Assignment!.Result;

    // A revert must not run the old script again. Once an update is done, a return to the old settings is a change like any other.
    private bool MayRunAgain(InstancePlace place) =>
        place.Digest == _versions.Effective!.Digest
        || (_versions.Record?.IsGuarded == true && place.Digest == _versions.Previous?.Digest);

    private bool IsExpected(InstancePlace place) =>
        _book.Nodes.ContainsKey(NodeOf(place)) || AbsenceOf(place) is not null;

    private Absence? AbsenceOf(InstancePlace place) =>
        _book.Nodes.ContainsKey(NodeOf(place)) ? null : _absent.FirstOrDefault(it => it.Node == NodeOf(place));

    // With 'on', an instance belongs to its node, whichever index it has there.
    private InstancePlace? FindExact(PlaceRecord record, Slot slot, string digest) =>
        record.Places.FirstOrDefault(it =>
            it.Digest == digest && (Service.On is null ? it.Index == slot.Index : NodeOf(it) == slot.Node)
        );

    private InstancePlace? Find(Slot slot, ListedService version)
    {
        if (Record is null)
            return null;
        // A lowered count may have left a single instance with another index than its successor gets.
        var only = Service is { IsSingle: true, Program.Beside: null }
            ? Record.Places.FirstOrDefault(it => it.Digest == version.Digest)
            : null;
        return FindExact(Record, slot, version.Digest) ?? only;
    }

    private (string, Instant)? FindWait(PlaceRecord record, Instant now)
    {
        foreach (var place in record.Places.Where(it => it.MayRun && AwaitsNode(Service)))
        {
            if (AbsenceOf(place) is not { } absence)
                continue;
            var until = EndOfWait(Service, place, absence, _intent);
            if (now >= until)
                continue;
            var (name, seconds) = (absence.Record.Name, (until - absence.SilentSince).TotalSeconds);
            var advice = seconds > SilenceWait.TotalSeconds ? $". 'crux restart {Service.Name}' ends that wait" : "";
            return ($"{name} to return, for up to {seconds:0} s{advice}", until);
        }
        return null;
    }

    private void Observe(PlaceRecord record)
    {
        var instances = _book.InstancesOf(Service.Name);
        var leaving = _book.RecordsOf(Service.Name).Where(it => it.IsLeaving).Select(it => it.Node).ToHashSet();
        FollowHome(record, instances);
        // Nobody knows what runs on an absent node. Once the instance has started elsewhere, nothing waits for that node any more.
        foreach (var place in record.Places)
            place.MayRun &= AbsenceOf(place) is null ? leaving.Contains(NodeOf(place)) : instances.Count == 0;
        // The oldest first, so that the newest of an index counts.
        foreach (var instance in instances.Reverse())
            Note(record, instance);
    }

    private void Note(PlaceRecord record, PlacedInstance placed)
    {
        var assignment = placed.Assignment;
        var instance = _book.Nodes[placed.Node].Instances[assignment.Id];
        if (FindExact(record, placed.Slot, assignment.Digest) is not { } place)
            record.Places.Add(place = new() { Digest = assignment.Digest });
        // Until it has started, the files are still those of the instance that it continues.
        var hasFiles =
            assignment.Result is null && (instance.Report is { Started: true } || place.FilesOf == instance.Id);
        place.FilesOf = hasFiles ? instance.Id : assignment.Continues;
        place.Index = assignment.Index;
        place.NodeId = ByteString.CopyFrom(placed.Node.ToArray());
        place.Restart = assignment.Restart;
        place.Result = ResultOf(instance);
        place.MayRun = place.Result is null;
    }

    private void FollowHome(PlaceRecord record, IReadOnlyList<PlacedInstance> instances)
    {
        if (!AwaitsNode(Service) || !Service.Program.FixedPorts.Any())
        {
            record.Home = null;
            return;
        }
        if (instances is not [var newest, ..])
            return;
        if (
            record.Home is null
            && record.Places.FirstOrDefault(it => it.MayRun && AbsenceOf(it) is not null) is { } lost
        )
            record.Home = new(lost) { MayRun = false, Restart = newest.Assignment.Restart };
        if (record.Home is not { } home)
            return;

        var hasRestarted = newest.Assignment.Restart > home.Restart;
        var isAccepted = hasRestarted && FindWayBack(Service.Name, record, _intent) is null;
        var isBack = instances.All(it => it.Node == NodeOf(home));
        if (isAccepted || isBack || !IsExpected(home))
            record.Home = null;
        // The former node could not take it, so the request is used up.
        else if (hasRestarted && instances.Count == 1)
            home.Restart = newest.Assignment.Restart;
    }
}
