using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Replication;
using Crux.Scheduling.Volumes;
using Google.Protobuf;
using static Crux.Scheduling.Replication.ReplicaSets;

namespace Crux.Scheduling.Pairs;

/// <summary>
/// Proctor's part of one folder's <see cref="ReplicaSet"/>: that it exists, its size and its stage, and where its copies should be.
/// It never says which copy is current. Only their nodes do.
/// </summary>
internal sealed class PairDecisions(string owner, Situation situation, VolumeBook volumes, PairUsers users)
{
    /// <summary>A secondary that is gone for so long is replaced. A reboot takes less, and then only the changes are sent.</summary>
    public static readonly TimeSpan LastingLoss = TimeSpan.FromMinutes(10);

    private readonly int _index = MoveRecords.ParseOwner(owner)!.Value.Index;
    private readonly long? _size = ReplicatedFolders.SizeOf(situation.Catalog, owner);

    /// <summary>After <see cref="Next"/>.</summary>
    public PairNote Note { get; private set; } = new();

    /// <summary>The set as it should be now; null if there is none.</summary>
    public ReplicaSet? Next()
    {
        var set = situation.Intent.Replicas.GetValueOrDefault(owner);
        if (set is not { IsLive: true })
            return (set is { Restored: false } ? null : Adopt()) ?? Create(set) ?? set;

        var folder = new ReplicatedFolder(owner, set, situation.Intent, situation.Book);
        if (folder.IsSuperseded)
            return Supersede(folder);
        if (IsAbandoned(folder))
            return new PairStages(folder, situation, users, _size).Remove();
        if (set.Restored)
            return set;
        var stages = new PairStages(folder, situation, users, _size);
        var next = stages.Next();
        Note = Note with { Delay = stages.Delay };
        if (!next.IsLive || next.Stage == ReplicaStage.Leaving)
            return next;

        Resize(folder, next);
        var choice = new PrimaryChoice(folder, situation, users);
        next.WantedPrimary = choice.Choose() is { } wanted ? BytesOf(wanted) : ByteString.Empty;
        Note = Note with { Delay = choice.Delay ?? Note.Delay, TakeoverProblem = choice.TakeoverProblem ?? "" };
        ReplaceSecondary(folder, next);
        return next;
    }

    // A copy that is away may have writes that the snapshot lacks, and nobody has agreed to lose those.
    private ReplicaSet Supersede(ReplicatedFolder folder)
    {
        ReplicaPlace[] places = [folder.Set.Primary, folder.Set.Secondary];
        var away = places.Where(place => !folder.IsConnected(NodeOf(place.NodeId)));
        var next = new PairStages(folder, situation, users, _size).Remove();
        next.Orphans.AddRange(away.Select(place => place.Serial));
        return next;
    }

    // A size that one copy has not reached can be taken back. While a node is away, it may have reached it unseen.
    private void Resize(ReplicatedFolder folder, ReplicaSet next)
    {
        var smaller = Math.Min(folder.PrimaryCopy?.SizeBytes ?? 0, folder.SecondaryCopy?.SizeBytes ?? 0);
        next.HeldBytes = Math.Max(next.HeldBytes, smaller);
        var mayFall = _size > 0 && folder.IsConnected(folder.Primary) && folder.IsConnected(folder.Secondary);
        next.SizeBytes = Math.Max(mayFall ? next.HeldBytes : next.SizeBytes, _size ?? 0);
    }

    // As after the restore of an older backup. The record counts only when both copies have confirmed it.
    private ReplicaSet? Adopt()
    {
        var api = MoveRecords.ParseOwner(owner)!.Value.Service;
        var copies =
            from it in situation.Book.ReplicasOf(api)
            where it.Index == _index
            select situation.Book.Nodes[it.Node].Report.Replicas.First(view => view.Owner == owner);
        if (copies.MaxBy(view => view.Primary) is not { } copy)
            return null;
        var node = IdOf(copy.Id).Node;
        var isImporting = !copy.Ready && volumes.Moves.IsUsableOn(node, _index);
        return new()
        {
            Version = ReplicaSets.Version,
            Primary = PlaceOf(IdOf(copy.Id)),
            Secondary = PlaceOf(IdOf(copy.Peer)),
            Restored = true,
            SizeBytes = copy.SizeBytes,
            HeldBytes = copy.SizeBytes,
            Stage = isImporting ? ReplicaStage.Importing : ReplicaStage.InUse,
            StageId = PairStages.NewId(situation),
            PlainNode = BytesOf(node),
        };
    }

    private ReplicaSet? Create(ReplicaSet? last)
    {
        if (_size is not > 0 || volumes.FindHome(_index) is not { Node: var home })
            return null;
        var hasData = volumes.MayHaveData(_index);
        if (FindDelay(home, hasData, last) is { } delay)
        {
            Note = Note with { Shortage = delay };
            return null;
        }
        if (
            new SecondaryChoice(owner, situation, users).Choose(home, lost: null, _size.Value, out var shortage)
            is not { } second
        )
        {
            Note = Note with { Shortage = shortage };
            return null;
        }
        return new()
        {
            Version = ReplicaSets.Version,
            Primary = NewPlace(home),
            Secondary = NewPlace(second),
            IsNew = true,
            SizeBytes = _size.Value,
            Stage = hasData ? ReplicaStage.Importing : ReplicaStage.Starting,
            StageId = PairStages.NewId(situation),
            PlainNode = BytesOf(home),
            ChosenUnixMs = situation.NowUnixMs,
            Orphans = { last?.Orphans ?? [] },
        };
    }

    // Why a plain folder can't get copies now.
    private string? FindDelay(NodeId home, bool hasData, ReplicaSet? last)
    {
        // A node that nobody has heard since a restore may have copies, which new ones would push aside.
        if (!volumes.IsSettled(_index) || situation.Absent.Any(it => it.Record.Unheard))
            return "not all nodes have been heard since the store was restored";
        if (!volumes.Moves.IsConnected(home))
            return "its node is away";
        var node = situation.Book.Nodes[home];
        if (!SecondaryChoice.CanReplicate(node))
            return $"{node.Inventory.Name} {SecondaryChoice.Inability}";
        if (situation.Intent.Moves.GetValueOrDefault(owner)?.IsUnderWay() is true)
            return "its volumes are moving";
        if (hasData && !volumes.Moves.IsUsableOn(home, _index))
            return $"{node.Inventory.Name} does not report its volumes";
        return last is not null && last.SizeBytes == _size && PairStages.HasJustFailed(last, situation)
            ? $"the last attempt has failed. {last.Problem.TrimEnd('.')}"
            : null;
    }

    private bool IsAbandoned(ReplicatedFolder folder)
    {
        var set = folder.Set;
        if (set.Restored)
            return HasNoCopy(folder.Primary) && HasNoCopy(folder.Secondary) && !HasCopyElsewhere();
        // Nothing was written yet, so it can begin again with another node.
        if (set.IsNew && !situation.Book.Nodes.ContainsKey(folder.Secondary))
            return true;
        // A copy that is not open lists no volumes, though it may have some that nobody has removed.
        var isKnownEmpty =
            set.Stage is ReplicaStage.Starting or ReplicaStage.Importing
            || folder.IsReadyOn(folder.Home)
            || !situation.Book.Nodes.ContainsKey(folder.Home)
            || (HasNoCopy(folder.Primary) && HasNoCopy(folder.Secondary));
        return folder.Bindings.Count == 0
            && isKnownEmpty
            && !folder.HasVolumesOn(folder.Home)
            && !volumes.Moves.IsAssigned(_index);

        bool HasNoCopy(NodeId node) => folder.IsConnected(node) ? folder.ViewOn(node) is null : IsForgotten(node);

        bool HasCopyElsewhere() =>
            situation.Book.ReplicasOf(MoveRecords.ParseOwner(owner)!.Value.Service).Any(it => it.Index == _index);
    }

    private bool IsForgotten(NodeId node) =>
        !situation.Book.Nodes.ContainsKey(node) && situation.Absent.All(it => it.Node != node);

    private void ReplaceSecondary(ReplicatedFolder folder, ReplicaSet next)
    {
        var wanted = next.WantedSecondary is { } place ? IdOf(place) : default(ReplicaId?);
        if (next.Mirrored || wanted == IdOf(next.Secondary) || (wanted is { } id && !folder.IsConnected(id.Node)))
            next.WantedSecondary = null;
        var mayReplace =
            next is { Mirrored: false, IsNew: false, WantedSecondary: null }
            && next.Stage is ReplicaStage.InUse or ReplicaStage.Starting
            && situation.Restraint == Restraint.None
            && folder.IsReadyOn(folder.Primary)
            // A binding that names neither copy's node would stand for a restored snapshot.
            && volumes.IsSettled(_index);
        if (!mayReplace || !IsLostForGood(folder))
            return;

        var choice = new SecondaryChoice(owner, situation, users);
        if (choice.Choose(folder.Primary, folder.Secondary, next.SizeBytes, out var shortage) is not { } node)
        {
            Note = Note with { Shortage = shortage };
            return;
        }
        next.WantedSecondary = NewPlace(node);
        next.ChosenUnixMs = situation.NowUnixMs;
    }

    private bool IsLostForGood(ReplicatedFolder folder)
    {
        if (IsForgotten(folder.Secondary))
            return true;
        if (!folder.IsConnected(folder.Secondary))
            return situation.Absent.Any(it => it.Node == folder.Secondary && situation.Now - it.Since >= LastingLoss);
        var sinceUnixMs = Math.Max(folder.Set.AloneUnixMs, folder.Set.ChosenUnixMs);
        return ReplicaText.StateOf(folder, folder.Secondary) != CopyStates.Syncing
            && situation.NowUnixMs - sinceUnixMs >= LastingLoss.TotalMilliseconds;
    }

    // The serial also keys the copies' connection, so it has a part that a user of the machine can't guess.
    private ReplicaPlace NewPlace(NodeId node) =>
        PlaceOf(
            new(
                node,
                Assignments.HashOf($"{situation.Intent.Proctor?.StoreId} {situation.Intent.Revision} {owner} {node}")
            )
        );

    private ReplicaPlace PlaceOf(ReplicaId id) =>
        new()
        {
            NodeId = BytesOf(id.Node),
            Serial = id.Serial,
            Node = situation.Book.Nodes.GetValueOrDefault(id.Node)?.Inventory.Name
                ?? situation.Intent.Nodes.GetValueOrDefault(id.Node)?.Name
                ?? $"{id.Node}",
        };
}
