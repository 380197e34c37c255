using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Jobs;
using Crux.Scheduling.Proctor;
using Google.Protobuf;

namespace Crux.Placement.Tests.Chaos;

/// <summary>Gives random commands, typing mistakes included, and tells the oracle what each asks to stop.</summary>
internal sealed class ChaosOperator(ChaosWorld world, HarmOracle oracle, Random random, Action<string> log)
{
    private InfoListing? _backup;
    private long _generation;
    private int _builds;

    /// <summary>Whether the store may differ from <see cref="Wishes"/>, or holds a mistake.</summary>
    private bool _mustApplyAgain;

    /// <summary>What has happened since all was last in order.</summary>
    private bool _isLowered,
        _isStoreReplaced;
    private bool _hasGap,
        _wasPartMistyped;

    public bool HaveAttributesFlickered { get; set; }

    public Wishes Wishes { get; private set; } = new(world.Nodes.Count);

    private IntentSnapshot Intent => IntentSnapshot.Of(world.Store.List());

    public void Begin() => Assert.True(TryApply(Wishes));

    public void Command()
    {
        var service = Wishes.Services[random.Next(Wishes.Services.Length)];
        var node = world.Nodes[random.Next(world.Nodes.Count)];
        (string Name, Action Give)[] commands =
        [
            ("scale", Scale),
            ("percent", ChangePercent),
            ($"update {service}", () =>
                Replace(service, Wishes with { Versions = With(Wishes.Versions, service, ++_builds) })
            ),
            ($"crash {service}", () => Replace(service, Wishes with { Crashing = service })),
            ($"mistype {service}", () => Mistype(service, allowsStop: false)),
            ($"mistype {service}", () => Mistype(service, allowsStop: false)),
            ($"mistype {service} --allow-stop", () => Mistype(service, allowsStop: true)),
            ($"drop {service}", () => Drop(service)),
            ($"restart {service}", () => Restart(service)),
            ($"drain {node.Name}", () => Drain(node)),
            ("rebalance", () => world.TryWrite(new InfoWrite(IntentKeys.Rebalance, []))),
            ("add the job", () => TryApply(Wishes with { HasJob = true })),
            ("back up", BackUp),
            ("release the nodes", () => world.TryWrite(new InfoWrite(IntentKeys.NodeHold, null))),
        ];
        var (name, give) = commands[random.Next(commands.Length)];
        log(name);
        give();
    }

    public void BackUp() => _backup = world.Store.List();

    /// <summary>Replaces the store with the last backup, or with an empty one.</summary>
    public void Restore()
    {
        var kind = random.Next(3);
        log(
            kind == 0 ? "new store"
            : kind == 1 ? "restore --hold"
            : "restore"
        );
        _generation += kind == 0 ? 0 : 10;
        var store = kind == 0 ? new SimulatedStore() : new SimulatedStore(_backup, _generation);
        if (kind == 1)
            store.Commit([
                new(IntentKeys.StoreHold, new HoldRecord { Version = 1, Cause = HoldCause.Restore }.ToByteArray()),
            ]);
        if (kind == 2)
        {
            oracle.Request((_, _, _) => true);
            oracle.HasJobSucceeded = false;
        }
        _mustApplyAgain = _isStoreReplaced = true;
        world.Replace(store);
    }

    /// <summary>Undoes its mistakes and its drains. Call it when the faults have ended, and again until it returns true.</summary>
    public bool TryCleanUp()
    {
        var intent = Intent;
        foreach (var node in intent.Drains.Keys)
            world.TryWrite(new InfoWrite(IntentKeys.Drains + node, null));
        if (_mustApplyAgain)
        {
            log("correct the list");
            RequestReplacement(Wishes.Crashing);
            _mustApplyAgain = !TryApply(Wishes.Corrected);
        }
        else if (
            intent.StoreHold is not null
            && world.Leader?.Snapshot is { } snapshot
            && snapshot.TakenRevision >= intent.ListsLock
        )
        {
            Release(intent, snapshot);
        }
        else if (
            world.Leader?.Snapshot is { Situation.Restraint: Restraint.None } settled
            && settled.TakenRevision >= intent.ListsLock
        )
        {
            Heed(StateView.Of(settled, new()));
        }
        return !_mustApplyAgain && intent.StoreHold is null;
    }

    /// <summary>Call it when all is in order.</summary>
    public void Rest()
    {
        _isLowered = _isStoreReplaced = _wasPartMistyped = HaveAttributesFlickered = false;
        var parts = world
            .Nodes.SelectMany(node => node.Running)
            .Where(it => ServiceNames.ApiOf(it.Instance) == "part1")
            .ToList();
        _hasGap = parts.Exists(it => it.Index >= parts.Count);
    }

    // What an operator does about the warnings of 'crux ps'.
    private void Heed(PlacementState state)
    {
        var undone = state
            .Services.Where(it => it.RefusedChange.Length > 0 || it.Rollout?.Summary.Phase == RolloutPhase.Reverted)
            .ToList();
        // Proctor can't tell a lowered percentage from a change of the nodes in these cases, and keeps the surplus.
        var mayHaveSurplus =
            _isStoreReplaced || _hasGap || (_isLowered && (HaveAttributesFlickered || _wasPartMistyped));
        var hasSurplus = mayHaveSurplus && state.Instances.Any(it => it is { Name: "part1", OutOfPlace.Length: > 0 });
        if (undone.Count == 0 && !hasSurplus)
            return;
        log($"apply again{(hasSurplus ? " --allow-stop" : "")}");
        undone.ForEach(service => RequestReplacement(service.Name));
        if (TryApply(Wishes, allowsStop: hasSurplus) && hasSurplus)
            oracle.Request("part1");
    }

    private static Dictionary<string, int> With(
        IReadOnlyDictionary<string, int> versions,
        string service,
        int version
    ) => new(versions) { [service] = version };

    // The operator has read what the release does, and so has asked for exactly that.
    private void Release(IntentSnapshot intent, ProctorSnapshot snapshot)
    {
        if (snapshot.Hold is null || snapshot.Situation.Book.Nodes.Count < world.Nodes.Count)
            return;
        log("release the store");
        var changes = new PlanPreview(snapshot.Situation, new() { Release = true }).Compute().Services;
        foreach (var change in changes)
            oracle.Request(
                (service, index, _) => service == change.Name && change.Steps.Any(step => step.Index == index)
            );
        InfoWrite[] done = oracle.HasJobSucceeded
            ? [new(IntentKeys.Jobs + "job1", JobCalendar.AsSucceeded("job1", intent, 1).ToByteArray())]
            : [];
        world.TryWrite([
            .. done,
            new(IntentKeys.StoreHold, null),
            new(IntentKeys.NodeHold, null),
            new(IntentKeys.RolloutsLock, []),
        ]);
    }

    // False if the list was refused, or the store is full.
    private bool TryApply(Wishes wishes, bool allowsStop = false)
    {
        var change = SimulatedFlock.ChangeOf(Intent, SimulatedFlock.Body(wishes.Text), withTable: random.Next(8) > 0);
        // Proctor does not always answer.
        var query = new StopQuery { Lists = { change.ChangedDocuments.Select(Document.BytesOf) } };
        var isAsked = !allowsStop && random.Next(2) == 0 && world.Leader is not null;
        if (
            isAsked
            && StopCheck.Answer(query, world.Leader!.Snapshot.Situation, world.Leader.Snapshot.Table).Stops.Count > 0
        )
            return false;
        if (
            (allowsStop || !change.ChangesNothing(SimulatedFlock.Signatures))
            && !world.TryWrite(change.ToTransaction(allowsStop, default).Writes)
        )
            return false;
        // A revert also undoes the count that came with the failed version.
        if (wishes.Crashing is "web1" or "part1" && (wishes.Web, wishes.Percent) != (Wishes.Web, Wishes.Percent))
            oracle.Request(wishes.Crashing);
        Wishes = wishes;
        _wasPartMistyped |= wishes.Mistyped == "part1";
        _mustApplyAgain |= wishes != wishes.Corrected;
        return true;
    }

    private void Scale()
    {
        var count = random.Next(1, 9);
        if (TryApply(Wishes with { Web = count }))
            oracle.Request((service, index, _) => service == "web1" && index >= count);
    }

    private void ChangePercent()
    {
        var before = Wishes.Percent;
        if (!TryApply(Wishes with { Percent = 20 * random.Next(1, 7) }) || Wishes.Percent >= before)
            return;
        oracle.Request("part1");
        _isLowered = true;
    }

    private void Replace(string service, Wishes wishes)
    {
        var before = Wishes.Crashing;
        if (!TryApply(wishes))
            return;
        RequestReplacement(service);
        RequestReplacement(before);
    }

    private void Restart(string service)
    {
        if (world.TryWrite(new InfoWrite(IntentKeys.Restarts + service, [])))
            RequestReplacement(service);
    }

    // The others keep serving until their replacement does. New instances of a percentage also replace those beyond it.
    private void RequestReplacement(string service)
    {
        oracle.RequestReplacement(service);
        if (service == "part1" || Wishes.StopFirst.Contains(service))
            oracle.Request(service);
    }

    private void Mistype(string service, bool allowsStop)
    {
        // The flag covers the whole list if no statement changes, and so whatever is out of place at that moment.
        if (TryApply(Wishes with { Mistyped = service }, allowsStop) && allowsStop)
            oracle.Request((_, _, _) => true);
    }

    private void Drop(string service)
    {
        if (TryApply(Wishes with { Dropped = service }))
            oracle.Request((name, _, _) => name == service || (name, service) == ("side1", "ledger1"));
    }

    private void Drain(SimulatedNode drained)
    {
        if (world.TryWrite(new InfoWrite(IntentKeys.Drains + drained.Id, [])))
            oracle.Request((service, _, node) => node == drained && service is not ("web1" or "kv1"));
    }
}
