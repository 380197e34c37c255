using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Google.Protobuf;

namespace Crux.Scheduling.Replication;

/// <summary>Translates between the arbiter's values and what is stored and sent.</summary>
public static class ReplicaSets
{
    public const uint Version = 1;

    extension(ReplicaSet set)
    {
        public NodeId PrimaryNode => NodeOf(set.Primary?.NodeId);

        public NodeId SecondaryNode => NodeOf(set.Secondary?.NodeId);

        /// <summary>Whether the folder has copies, or is getting them.</summary>
        public bool IsLive => set.Stage != ReplicaStage.Removed;

        /// <summary>Whether the primary is giving way to the secondary.</summary>
        public bool IsSwitching =>
            set is { Mirrored: true, Restored: false } && NodeOf(set.WantedPrimary) == set.SecondaryNode;

        public bool Names(NodeId node) => set.PrimaryNode == node || set.SecondaryNode == node;

        public ReplicaRecord ToRecord(long revision) =>
            new(revision, IdOf(set.Primary), IdOf(set.Secondary))
            {
                IsMirrored = set.Mirrored,
                IsNew = set.IsNew,
                IsRestored = set.Restored,
                ConfirmedBy = set.ConfirmedBy is null ? null : IdOf(set.ConfirmedBy),
                IsForced = set.Forced,
            };

        /// <summary>The set after a swap of the arbiter.</summary>
        public ReplicaSet With(ReplicaRecord record, long nowUnixMs)
        {
            ReplicaPlace?[] known = [set.Primary, set.Secondary, set.WantedSecondary];
            var aloneSince = set.AloneUnixMs > 0 ? set.AloneUnixMs : nowUnixMs;
            return new(set)
            {
                Primary = PlaceOf(record.Primary),
                Secondary = PlaceOf(record.Secondary),
                Mirrored = record.IsMirrored,
                IsNew = record.IsNew,
                Restored = record.IsRestored,
                ConfirmedBy = record.ConfirmedBy is { } confirmer ? PlaceOf(confirmer) : null,
                Forced = record.IsForced,
                AloneUnixMs = record.IsMirrored ? 0 : aloneSince,
            };

            ReplicaPlace PlaceOf(ReplicaId id) =>
                new()
                {
                    NodeId = BytesOf(id.Node),
                    Serial = id.Serial,
                    Node = known.FirstOrDefault(place => NodeOf(place?.NodeId) == id.Node)?.Node ?? "",
                };
        }
    }

    /// <summary>The default value for bytes that name no node.</summary>
    public static NodeId NodeOf(ByteString? id) => id?.Length == NodeId.SizeBytes ? NodeId.Read(id.Span) : default;

    public static ByteString BytesOf(NodeId node) => ByteString.CopyFrom(node.ToArray());

    public static ReplicaId IdOf(ReplicaPlace? place) => new(NodeOf(place?.NodeId), place?.Serial ?? 0);

    public static ReplicaId IdOf(ReplicaName? name) => new(NodeOf(name?.Node), name?.Serial ?? 0);

    public static ReplicaName NameOf(ReplicaId id) => new() { Node = BytesOf(id.Node), Serial = id.Serial };

    /// <summary>Replaces a set, unless another writer has been first.</summary>
    public static InfoTransaction Store(string owner, long revision, ReplicaSet next) =>
        new([new(IntentKeys.Replicas + owner, revision)], [new(IntentKeys.Replicas + owner, next.ToByteArray())]);

    /// <inheritdoc cref="Store(string, long, ReplicaSet)"/>
    public static InfoTransaction Store(IntentSnapshot intent, string owner, ReplicaSet next) =>
        Store(owner, intent.RevisionOf(IntentKeys.Replicas + owner), next);
}
