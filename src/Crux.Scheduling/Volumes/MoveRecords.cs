using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Replication;
using Google.Protobuf;

namespace Crux.Scheduling.Volumes;

/// <summary>What follows from a <see cref="VolumeMove"/>, and the changes that operators make to one.</summary>
public static class MoveRecords
{
    internal const uint Version = 1;

    /// <summary>Whether it is neither done nor undone.</summary>
    public static bool IsUnderWay(this VolumeMove move) =>
        move is { Version: Version, Phase: not (MovePhase.Done or MovePhase.Undone) };

    /// <summary>Whether it is under way, and the old node still has the only copy that counts.</summary>
    public static bool CanUndo(this VolumeMove move) =>
        move is { Version: Version, Phase: MovePhase.Requested or MovePhase.Copying or MovePhase.Cutover };

    internal static NodeId NodeOf(ByteString id) => id.Length == NodeId.SizeBytes ? NodeId.Read(id.Span) : default;

    internal static ByteString BytesOf(NodeId node) => ByteString.CopyFrom(node.ToArray());

    /// <summary>The service and the index in a name such as <c>db1.0</c>.</summary>
    internal static (string Service, int Index)? ParseOwner(string owner) =>
        VolumeId.TryParse($"{owner}.any", out var id) ? (id.Service, id.Index) : null;

    /// <summary>The bindings of one instance's volumes, by name.</summary>
    internal static List<(string Name, VolumeBinding Binding)> BindingsOf(IntentSnapshot intent, string owner) =>
        [
            .. from text in intent.VolumeIds.GetValueOrDefault(ParseOwner(owner)?.Service ?? "", [])
            where
                text.StartsWith($"{owner}.", StringComparison.Ordinal)
                && VolumeId.TryParse(text, out var id)
                && id.Owner == owner
            select (text[(owner.Length + 1)..], intent.Volumes[text]),
        ];

    /// <summary>A new move; null with the reason if there can be none now.</summary>
    /// <param name="to">A node's name or id; empty to let proctor choose.</param>
    internal static VolumeMove? TryRequest(
        IntentSnapshot intent,
        string owner,
        string to,
        long nowUnixMs,
        out string problem
    )
    {
        var bindings = BindingsOf(intent, owner);
        var last = intent.Moves.GetValueOrDefault(owner);
        var home = bindings.FirstOrDefault().Binding;
        problem =
            home is null ? $"{owner} has no volume. 'crux volume ls' lists them."
            : last is { Version: not Version }
                ? $"A later release has moved the volumes of {owner}. Use its crux and its fulcrum."
            : intent.Replicas.GetValueOrDefault(owner) is { IsLive: true } set
                ? $"The volumes of {owner} have two copies, and can only switch over to {set.Secondary?.Node}."
            // An instance that does not serve on its new node must be able to leave again.
            : last is not null && last.IsUnderWay() && last.Phase != MovePhase.Starting
                ? $"The volumes of {owner} are moving already. Wait for that, or add --cancel."
            : MountRecords.FindBindingPath(intent, ParseOwner(owner)!.Value.Service) is { } path
                ? $"{owner} also writes to {path} of {home.Node}, which would stay behind. Make that mount a volume, 'read-only' or 'shared'."
            : home.Node == to ? $"The volumes of {owner} are on {to} already."
            : "";
        return problem.Length > 0
            ? null
            : new VolumeMove
            {
                Version = Version,
                Id = last?.Id ?? 0,
                Phase = MovePhase.Requested,
                FromId = home!.NodeId,
                From = home.Node,
                To = to,
                RequestedUnixMs = nowUnixMs,
                WasRunning = last is { Phase: MovePhase.Starting, WasRunning: true },
                Services = { last is { Phase: MovePhase.Starting } ? last.Services : [] },
                OldCopies = { last?.OldCopies ?? [] },
            };
    }

    /// <param name="problem">In whole sentences.</param>
    public static VolumeMove Undo(this VolumeMove move, string problem) =>
        new(move) { Phase = MovePhase.Undoing, Problem = problem };

    /// <summary>
    /// Replaces a record, unless another writer has been first. So a move is either undone or switched to its new node, and never both.
    /// </summary>
    public static InfoTransaction Store(
        IntentSnapshot intent,
        string owner,
        VolumeMove move,
        params IEnumerable<InfoWrite> bindings
    ) =>
        new(
            [new(IntentKeys.Moves + owner, intent.RevisionOf(IntentKeys.Moves + owner))],
            [new(IntentKeys.Moves + owner, move.ToByteArray()), .. bindings]
        );
}
