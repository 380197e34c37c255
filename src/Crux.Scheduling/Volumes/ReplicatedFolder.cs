using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Replication;

namespace Crux.Scheduling.Volumes;

/// <summary>What group info and the nodes say about the two copies of one folder, at one step of proctor.</summary>
public sealed class ReplicatedFolder(string owner, ReplicaSet set, IntentSnapshot intent, NodeBook book)
{
    public string Owner => owner;

    public ReplicaSet Set => set;

    public NodeId Primary => set.PrimaryNode;

    public NodeId Secondary => set.SecondaryNode;

    public NodeId PlainNode => ReplicaSets.NodeOf(set.PlainNode);

    /// <summary>Null if its node is away, or does not have it.</summary>
    public ReplicaView? PrimaryCopy => CopyAt(set.Primary);

    /// <inheritdoc cref="PrimaryCopy"/>
    public ReplicaView? SecondaryCopy => CopyAt(set.Secondary);

    /// <summary>Whether instances run on the plain folder still.</summary>
    public bool IsPlain => set.Stage == ReplicaStage.Importing && !IsReadyOn(Home);

    /// <summary>Whether its instances must stop, for a switchover or for the last pass of a conversion.</summary>
    public bool IsPausing =>
        !set.Restored
        && (
            set.Stage is ReplicaStage.FinishingImport or ReplicaStage.FinishingExport or ReplicaStage.Leaving
            || (set.IsSwitching && !IsPlain)
        );

    /// <summary>The node on which its instances belong.</summary>
    public NodeId Home
    {
        get
        {
            // A backup may name the wrong copy. One that is open has been the primary since before the restore.
            if (set.Restored && LastViewOn(Secondary) is { Ready: true })
                return Secondary;
            var isImporting = set.Stage is ReplicaStage.Importing or ReplicaStage.FinishingImport;
            var isOnPlain = isImporting && LastViewOn(Primary) is not { Ready: true };
            return isOnPlain || set.Stage == ReplicaStage.Leaving ? PlainNode : Primary;
        }
    }

    /// <summary>Whether a snapshot has been restored to a plain folder since, which counts instead of the copies.</summary>
    public bool IsSuperseded =>
        Bindings.Exists(it =>
            it.Binding.Created
            && !intent.IsRestored($"{IntentKeys.Volumes}{owner}.{it.Name}")
            && HasOtherFolder(VolumeBook.NodeOf(it.Binding))
        );

    internal List<(string Name, VolumeBinding Binding)> Bindings => field ??= MoveRecords.BindingsOf(intent, owner);

    /// <summary>Null if the folder has one copy.</summary>
    public static ReplicatedFolder? Find(string owner, IntentSnapshot intent, NodeBook book) =>
        intent.Replicas.GetValueOrDefault(owner) is { IsLive: true } set
        && new ReplicatedFolder(owner, set, intent, book) is { IsSuperseded: false } folder
            ? folder
            : null;

    public bool IsConnected(NodeId node) => book.Nodes.GetValueOrDefault(node) is { AwaySince: null };

    /// <summary>Whether an instance can start there now.</summary>
    public bool IsReadyOn(NodeId node) => ViewOn(node) is { Ready: true, Frozen: false };

    /// <summary>Any copy of the folder on a connected node; null if that has none.</summary>
    public ReplicaView? ViewOn(NodeId node) => IsConnected(node) ? LastViewOn(node) : null;

    /// <summary>Whether a connected node lists a volume of the folder that is not sealed.</summary>
    public bool HasVolumesOn(NodeId node) =>
        IsConnected(node)
        && book.Nodes[node]
            .Report.Volumes.Any(it => it.Seal == 0 && VolumeId.TryParse(it.Id, out var id) && id.Owner == owner);

    public string NameOf(NodeId node) =>
        book.Nodes.GetValueOrDefault(node)?.Inventory.Name
        ?? (node == Primary ? set.Primary.Node : set.Secondary?.Node)
        ?? "";

    /// <summary>Why a node's copy is not as asked for, in sentences; empty if the node has said nothing of that.</summary>
    public string ProblemOn(NodeId node) => RefusalOn(node) ?? ViewOn(node)?.Problem ?? "";

    /// <summary>Why a node's steps keep being refused, in sentences; null if they aren't.</summary>
    public string? RefusalOn(NodeId node) =>
        IsConnected(node) ? book.Nodes[node].Report.ReplicaProblems.GetValueOrDefault(owner) : null;

    private bool HasOtherFolder(NodeId node) =>
        !set.Names(node)
        || (set.Stage is ReplicaStage.InUse or ReplicaStage.Exporting && ViewOn(node) is null && HasVolumesOn(node));

    private ReplicaView? LastViewOn(NodeId node) =>
        book.Nodes.GetValueOrDefault(node)?.Report.Replicas.FirstOrDefault(view => view.Owner == owner);

    private ReplicaView? CopyAt(ReplicaPlace? place)
    {
        var id = ReplicaSets.IdOf(place);
        return ViewOn(id.Node) is { } view && ReplicaSets.IdOf(view.Id) == id ? view : null;
    }
}
