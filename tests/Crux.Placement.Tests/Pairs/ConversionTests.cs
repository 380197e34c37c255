using Crux.Intent;
using Crux.Scheduling.Volumes;
using Google.Protobuf;

namespace Crux.Placement.Tests.Pairs;

public sealed class ConversionTests
{
    private const string Plain = "run db1 {\n exec \"/db\"\n volume data\n}";

    [Fact]
    public void A_volume_gains_grows_and_loses_its_second_copy_with_one_stop_each_way()
    {
        var site = Start();
        var node = site.Flock.Running("db1")[0].Node;

        site.Flock.Apply(FailoverTests.Database);
        site.Settle();
        Assert.Equal(2, node.StartRequests);
        site.Flock.Apply(FailoverTests.Database.Replace("1GiB", "3GiB"));
        site.Flock.Run(10);
        Assert.Equal([3L << 30, 3L << 30], site.Nodes.SelectMany(it => it.Dean.Replicas).Select(it => it.SizeBytes));

        site.Flock.Apply(Plain);
        site.Flock.Run(30);
        Assert.Equal(3, site.Nodes.Sum(it => it.StartRequests));
        Assert.Empty(site.Nodes.SelectMany(it => it.Dean.Replicas));
        Assert.Null(Assert.Single(site.Volumes).Replicas);
        Assert.InRange(site.AwaitWrite(), 0, 1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_wait_for_the_list_lasts_until_the_one_stop_is_over(bool gains)
    {
        var site = gains ? Start() : new MirroredFlock(FailoverTests.Database).Settle();
        Assert.Null(site.CopyWait);

        site.Flock.Apply(gains ? FailoverTests.Database : Plain);
        site.Flock.Run(0.3);
        Assert.Contains(gains ? "is gaining" : "is losing", site.CopyWait?.Text);
        bool IsDone() => site.CopyWait is null && site.Flock.Proctor.Snapshot.Outcomes["db1"].Ready == 1;
        for (var tick = 0; tick < 600 && !IsDone(); tick++)
            site.Flock.Run(0.1);

        var pids = site.Flock.Pids("db1");
        site.Flock.Run(60);
        Assert.Null(site.CopyWait);
        Assert.Equal(pids, site.Flock.Pids("db1"));
        Assert.Equal(gains, site.IsRedundant);
    }

    [Fact]
    public void A_size_that_one_disk_can_not_hold_is_reported_and_can_be_taken_back()
    {
        var site = new MirroredFlock(FailoverTests.Database).Settle();
        site.CopyOn(site.SecondaryOf()).RoomBytes = 4L << 30;

        site.Flock.Apply(FailoverTests.Database.Replace("1GiB", "20GiB"));
        site.Flock.Run(10);
        Assert.Equal(1L << 30, Assert.Single(site.Volumes).Replicas.SizeBytes);
        Assert.Contains($"keeps its 1GiB, and can't grow to 20GiB. On {site.SecondaryOf().Name}:", site.Troubles);
        Assert.True(site.CopyWait?.Stuck);

        site.Flock.Apply(FailoverTests.Database.Replace("1GiB", "2GiB"));
        site.Flock.Run(10);
        Assert.Equal(2L << 30, Assert.Single(site.Volumes).Replicas.SizeBytes);
        Assert.Equal("", site.Troubles);
        Assert.Null(site.CopyWait);
    }

    [Fact]
    public void Files_that_do_not_fit_stop_nothing_and_a_larger_size_is_tried_at_once()
    {
        var site = Start();
        var (node, pids) = (site.Flock.Running("db1")[0].Node, site.Flock.Pids("db1"));
        site.CopyOn(node).ImportProblem = "The files do not fit.";
        site.Flock.Apply(FailoverTests.Database);
        site.Flock.Run(60);
        Assert.Equal(pids, site.Flock.Pids("db1"));
        Assert.Contains("have no second copy yet: the last attempt has failed. The files do not fit.", site.Troubles);

        var pending = Assert.Single(site.Flock.Preview(new() { Release = true }).Copies);
        Assert.Equal((0, 1L << 30, true), (pending.BeforeBytes, pending.AfterBytes, pending.HasData));

        site.CopyOn(node).ImportProblem = "";
        site.Flock.Apply(FailoverTests.Database.Replace("1GiB", "2GiB"));
        site.Flock.Run(30);
        Assert.True(site.IsRedundant);
        Assert.Empty(site.Flock.Preview(new() { Release = true }).Copies);
    }

    [Fact]
    public void Status_warns_before_a_volume_is_full()
    {
        var site = new MirroredFlock(FailoverTests.Database).Settle();
        site.CopyOn(site.PrimaryOf()).UsedPercent = 90;
        site.Flock.Run(2);

        Assert.Matches("^volume-full: The volume db1.0.data is 9[01]% full.$", site.Troubles);
    }

    [Fact]
    public void The_copies_outlive_their_service_and_go_with_the_last_volume()
    {
        var site = new MirroredFlock(FailoverTests.Database).Settle();
        site.Flock.Apply("run web1", allowsStop: true);
        site.Flock.Run(120);
        Assert.Equal(2, site.Nodes.Sum(it => it.Dean.Replicas.Count));
        Assert.Equal(VolumeStates.Unused, Assert.Single(site.Volumes).State);

        site.RemoveVolumes("db1.0");
        site.Flock.Run(10);
        Assert.Empty(site.Nodes.SelectMany(it => it.Dean.Replicas));
        Assert.Empty(site.Volumes);
    }

    [Fact]
    public void A_snapshot_that_is_restored_after_the_loss_of_both_nodes_gets_new_copies_and_the_old_ones_are_kept()
    {
        var site = new MirroredFlock(FailoverTests.Database, nodes: 5).Settle();
        var lost = new[] { site.PrimaryOf(), site.SecondaryOf() };
        var heir = site.Nodes.Except(lost).First();
        site.CopyOn(heir).Plain = site.CopyOn(lost[0]).Drbd!.Stored.Writes;
        Array.ForEach(lost, node => node.PowerOff());
        var binding = new VolumeBinding(site.Flock.Proctor.Intent.Volumes["db1.0.data"])
        {
            NodeId = ByteString.CopyFrom(heir.Id.ToArray()),
            Node = heir.Name,
        };
        site.Flock.Write(IntentKeys.Volumes + "db1.0.data", binding.ToByteArray());

        site.Settle();
        Assert.Equal(heir.Name, site.Flock.Where("db1"));
        Assert.DoesNotContain(site.SecondaryOf(), lost);

        Array.ForEach(lost, node => node.PowerOn());
        site.Flock.Run(30);
        Assert.Equal(lost.ToHashSet(), site.Nodes.Where(node => site.CopyOn(node).HasOrphan).ToHashSet());
    }

    private static MirroredFlock Start()
    {
        var site = new MirroredFlock(Plain);
        site.AwaitWrite();
        site.Flock.Run(30);
        return site;
    }
}
