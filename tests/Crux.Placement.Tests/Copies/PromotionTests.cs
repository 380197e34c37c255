using Crux.Intent;
using Crux.Scheduling;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Replication;
using Google.Protobuf;

namespace Crux.Placement.Tests.Copies;

public sealed class PromotionTests
{
    private readonly ReplicaSet _set = new()
    {
        Version = 1,
        Primary = PlaceOf("n1"),
        Secondary = PlaceOf("n2"),
        AloneUnixMs = 86_400_000,
        SizeBytes = 1 << 30,
    };

    [Fact]
    public void A_copy_that_is_behind_becomes_the_only_current_one_and_the_loss_is_named()
    {
        _set.WantedPrimary = _set.Secondary.NodeId;
        _set.WantedSecondary = PlaceOf("n3");
        var promotion = Of(CopyStates.Away, CopyStates.Behind, "n2");

        Assert.Null(promotion.FindRefusal());
        Assert.Contains("lacks all writes to db1.0.data since 1970-01-02 00:00:00 UTC", promotion.Loss);
        var expected = new ReplicaSet
        {
            Version = 1,
            Primary = PlaceOf("n2"),
            Secondary = PlaceOf("n1"),
            Forced = true,
            AloneUnixMs = 7,
            SizeBytes = 1 << 30,
        };
        Assert.Equal(expected, promotion.Apply(7));
    }

    [Theory]
    [InlineData(false, "perhaps nothing is lost")]
    [InlineData(true, "nobody can tell which copy")]
    public void A_primary_that_waits_for_its_peer_stays_the_primary(bool isRestored, string loss)
    {
        _set.Mirrored = true;
        _set.Restored = isRestored;
        _set.ConfirmedBy = isRestored ? PlaceOf("n1") : null;
        var promotion = Of(CopyStates.Current, CopyStates.Away, "n1");

        Assert.Null(promotion.FindRefusal());
        Assert.Contains(loss, promotion.Loss);
        Assert.True(
            promotion.Apply(7)
                is { Primary.Node: "n1", Mirrored: false, Restored: false, ConfirmedBy: null, Forced: true }
        );
    }

    [Theory]
    [InlineData(CopyStates.Current, CopyStates.Behind, "n2", "The copy on n1 can serve")]
    [InlineData(CopyStates.Away, CopyStates.Behind, "n1", "n1 is away")]
    [InlineData(CopyStates.Away, CopyStates.Failed, "n2", "its disk has failed")]
    [InlineData(CopyStates.Away, CopyStates.Behind, "n3", "The copies are on n1 and n2")]
    public void A_promotion_that_could_only_do_harm_is_refused(
        string primary,
        string secondary,
        string node,
        string part
    ) => Assert.Contains(part, Of(primary, secondary, node).FindRefusal());

    [Fact]
    public void A_copy_in_the_middle_of_a_resync_is_refused() =>
        Assert.Contains("incomplete", Of(CopyStates.Away, CopyStates.Behind, "n2", isIncomplete: true).FindRefusal());

    [Fact]
    public void After_a_restore_a_connected_copy_counts_whatever_the_record_says_of_it()
    {
        _set.Restored = true;

        Assert.Contains("n2 can serve", Of(CopyStates.Current, CopyStates.Behind, "n1").FindRefusal());
    }

    private static ReplicaPlace PlaceOf(string node) => new() { NodeId = ByteString.CopyFromUtf8(node), Node = node };

    private Promotion Of(string primary, string secondary, string node, bool isIncomplete = false)
    {
        CopyState[] copies =
        [
            new()
            {
                NodeId = _set.Primary.NodeId,
                Node = "n1",
                Primary = true,
                State = primary,
            },
            new()
            {
                NodeId = _set.Secondary.NodeId,
                Node = "n2",
                State = secondary,
                Incomplete = isIncomplete,
            },
        ];
        var volume = new VolumeState
        {
            Id = "db1.0.data",
            NodeId = _set.Primary.NodeId,
            Replicas = new() { Copies = { copies } },
        };
        return new(volume, _set, node);
    }
}
