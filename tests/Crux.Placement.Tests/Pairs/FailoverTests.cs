using System.Text;
using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Machines;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Pairs;
using Crux.Scheduling.Volumes;
using Google.Protobuf;

namespace Crux.Placement.Tests.Pairs;

public sealed class FailoverTests
{
    internal const string Database = "run db1 {\n exec \"/db\"\n volume data copies 2 size 1GiB\n}";

    /// <summary>Two folders that must stay on one node.</summary>
    private const string Group = """
        volume media copies 2 size 1GiB
        run db1 {
          exec "/db"
          volume data copies 2 size 1GiB
          mount media
        }
        run app1 {
          exec "/app"
          volume cache copies 2 size 1GiB
          mount media
        }
        """;

    [Fact]
    public void A_new_volume_is_used_only_when_two_nodes_on_different_racks_have_it()
    {
        var site = new MirroredFlock(Database, nodes: 4) { IsLinkCut = true };
        site.Flock.Run(60);
        Assert.Equal("", site.Flock.Where("db1"));
        Assert.Contains("UDP port 23126", site.WaitOf("db1"));

        site.IsLinkCut = false;
        site.Settle();
        Assert.Equal(site.PrimaryOf().Name, site.Flock.Where("db1"));
        Assert.NotEqual(site.PrimaryOf().Id.Low % 2, site.SecondaryOf().Id.Low % 2);
        Assert.Equal("", site.Troubles);
    }

    [Fact]
    public void A_new_volume_without_a_second_node_does_not_start()
    {
        var site = new MirroredFlock(Database);
        site.Nodes[1].Attributes.Remove(NodeNeeds.Replicas);
        site.Nodes[2].Attributes.Remove(NodeNeeds.Replicas);
        site.Flock.Run(60);

        Assert.Equal("", site.Flock.Where("db1"));
        Assert.Contains("apt-get install drbd-utils", site.Troubles);
    }

    [Theory]
    [InlineData(Database, false)]
    [InlineData(Database, true)]
    [InlineData(Group, false)]
    [InlineData(Group, true)]
    public void The_secondary_takes_over_without_the_usual_grace_and_the_old_primary_returns_as_its_peer(
        string list,
        bool wasLeader
    )
    {
        var site = new MirroredFlock(list).Settle();
        var (first, second) = (site.PrimaryOf(), site.SecondaryOf());

        first.PowerOff();
        if (wasLeader)
            site.Flock.ReplaceProctor();
        Assert.InRange(site.AwaitWrite(), 4, 9.5);
        Assert.Equal(second.Name, site.Flock.Where("db1"));
        site.Flock.Run(20);
        Assert.Contains("copy-lost: The volume db1.0.data has had one current copy since", site.Troubles);
        Assert.All(site.Flock.Proctor.Intent.Volumes.Values, binding => Assert.Equal(second.Name, binding.Node));

        var pids = site.Flock.Pids("db1");
        first.PowerOn();
        site.Settle();
        Assert.Equal(pids, site.Flock.Pids("db1"));
        Assert.Equal(first, site.SecondaryOf());
    }

    [Fact]
    public void A_copy_that_is_behind_is_not_promoted_and_the_wait_says_what_forcing_it_would_lose()
    {
        var site = new MirroredFlock(Database).Settle();
        var (first, second) = (site.PrimaryOf(), site.SecondaryOf());
        site.IsLinkCut = true;
        site.Flock.Run(10);
        site.AwaitWrite();
        first.PowerOff();
        site.IsLinkCut = false;
        site.Flock.Run(900);

        Assert.Equal("", site.Flock.Where("db1"));
        Assert.Matches(
            $"^{first.Name}, which is away.* lacks all writes since .*'crux volume promote db1.0.data --node {second.Name}'",
            site.WaitOf("db1")
        );
        first.PowerOn();
        site.Settle();
        Assert.Equal(first.Name, site.Flock.Where("db1"));
    }

    [Theory]
    [InlineData(Database)]
    [InlineData(Group)]
    public void A_third_node_gets_a_copy_after_a_lasting_loss_and_not_before(string list)
    {
        var site = new MirroredFlock(list, nodes: 5).Settle();
        var (lost, pids) = (site.SecondaryOf(), site.Flock.Pids("db1"));
        lost.PowerOff();
        Assert.InRange(site.AwaitWrite(), 0, 5);
        site.Flock.Run(590);
        Assert.Equal(lost, site.SecondaryOf());

        site.Settle();
        Assert.NotEqual(lost, site.SecondaryOf());
        Assert.Equal(pids, site.Flock.Pids("db1"));
        lost.PowerOn();
        site.Flock.Run(5);
        Assert.Empty(lost.Dean.Replicas);
    }

    [Fact]
    public void A_failed_disk_of_the_primary_is_a_lost_copy()
    {
        var site = new MirroredFlock(Database).Settle();
        var (first, second) = (site.PrimaryOf(), site.SecondaryOf());
        site.CopyOn(first).IsDiskBroken = true;
        site.Flock.Run(30);
        Assert.Equal(second.Name, site.Flock.Where("db1"));
        Assert.Contains($"the disk of the copy on {first.Name}, which has failed", site.Troubles);

        site.Flock.Run(590);
        site.Settle();
        Assert.NotEqual(first, site.SecondaryOf());
    }

    [Theory]
    [InlineData(Database)]
    [InlineData(Group)]
    public void A_drain_switches_over_and_waits_for_a_copy_that_is_behind(string list)
    {
        var site = new MirroredFlock(list).Settle();
        var (first, second) = (site.PrimaryOf(), site.SecondaryOf());
        second.PowerOff();
        site.Flock.Run(20);
        var pids = site.Flock.Pids("db1");
        Drain(site, first);
        site.Flock.Run(20);
        Assert.Equal(pids, site.Flock.Pids("db1"));
        var state = site.Flock.State.Services.Single(it => it.Name == "db1");
        Assert.Equal(($"{second.Name}, which is away", true), (state.Switchover, state.SwitchoverStuck));

        second.PowerOn();
        site.Settle();
        Assert.Equal(second.Name, site.Flock.Where("db1"));
        Assert.Empty(first.Running);
        Assert.Empty(site.Flock.Proctor.Intent.Moves);
    }

    [Theory]
    [InlineData(Database)]
    [InlineData(Group)]
    public void A_draining_secondary_takes_over_all_the_same(string list)
    {
        var site = new MirroredFlock(list).Settle();
        var second = site.SecondaryOf();
        Drain(site, second);
        site.Flock.Run(5);
        site.PrimaryOf().PowerOff();

        Assert.InRange(site.AwaitWrite(), 4, 9.5);
        site.Flock.Run(60);
        Assert.Equal(second.Name, site.Flock.Where("db1"));
    }

    [Fact]
    public void An_operator_can_switch_over_only_to_the_secondary()
    {
        var site = new MirroredFlock(Group).Settle();
        var second = site.SecondaryOf();
        var third = site.Nodes.Single(node => node != second && node != site.PrimaryOf());
        var state = site.Volumes.First(it => it.Id == "db1.0.data").Replicas;
        var catalog = site.Flock.Proctor.Catalog;

        Assert.Null(SwitchRequests.Try(catalog, "db1.0", third.Name, state, out var problem));
        Assert.StartsWith($"It has two copies, so it can only switch over to {second.Name}.", problem);
        Assert.Empty(MoveRequests.Try(catalog, "db1.0", third.Name, 0, out _));
        site.Flock.Commit(SwitchRequests.Try(catalog, "db1.0", second.Name, state, out _)!.Writes);
        site.Flock.Run(5);
        Assert.Equal($"{second.Name} {second.Name}", $"{site.Flock.Where("db1")} {site.Flock.Where("app1")}");
    }

    [Fact]
    public void After_a_power_cut_of_all_nodes_the_copy_with_every_write_starts()
    {
        var site = new MirroredFlock(Database).Settle();
        var (first, second) = (site.PrimaryOf(), site.SecondaryOf());
        first.PowerOff();
        site.AwaitWrite();
        site.Nodes.ForEach(node => node.PowerOff());
        site.Flock.Run(1);

        site.Nodes.FindAll(node => node != second).ForEach(node => node.PowerOn());
        site.Flock.ReplaceProctor();
        site.Flock.Run(60);
        Assert.Equal("", site.Flock.Where("db1"));
        second.PowerOn();
        site.Settle();
        Assert.Equal(second.Name, site.Flock.Where("db1"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_backup_of_group_info_from_before_a_failover_stops_nothing(int age)
    {
        var site = new MirroredFlock("run web1");
        site.Flock.Run(20);
        var backups = new List<InfoListing?> { null, site.Flock.Store.List() };
        site.Flock.Apply(Database);
        backups.Add(site.Settle().Flock.Store.List());
        var first = site.PrimaryOf();
        first.PowerOff();
        site.AwaitWrite();
        first.PowerOn();
        var pids = site.Settle().Flock.Pids("db1");

        site.Flock.Restore(Void(backups[age]), holds: true);
        site.Flock.Run(30);
        site.Flock.Apply(Database);
        site.Flock.ReleaseHold();
        site.Settle();
        Assert.Equal(pids, site.Flock.Pids("db1"));
        site.PrimaryOf().PowerOff();
        site.AwaitWrite();
        Assert.Equal(first.Name, site.Flock.Where("db1"));
    }

    [Fact]
    public void Random_faults_and_changes_lose_no_write_and_end_with_two_copies()
    {
        var seeds = Environment.GetEnvironmentVariable("CRUX_TEST_LONG") == "1" ? 400 : 6;
        for (var seed = 1; seed <= seeds; seed++)
        {
            try
            {
                RunDay((ulong)seed);
            }
            catch (Xunit.Sdk.XunitException failure)
            {
                Assert.Fail($"Seed {seed}: {failure.Message}");
            }
        }
    }

    private static void RunDay(ulong seed)
    {
        var random = new SeededRandom(seed);
        var list = seed % 2 == 0 ? Database : Group;
        var site = new MirroredFlock(list, nodes: 3 + (int)(seed % 3), seed);
        site.Flock.Run(random.Next(20));
        for (var round = 0; round < 14; round++)
        {
            var node = site.Nodes[random.Next(site.Nodes.Count)];
            Action[] faults =
            [
                node.PowerOff,
                () => node.IsConnected = false,
                () => site.IsLinkCut = true,
                () => site.Flock.IsStoreUp = false,
                site.Flock.ReplaceProctor,
                () => Drain(site, node),
                () => site.Flock.Apply(list.Replace(" copies 2 size 1GiB", "")),
                () => site.Flock.Apply(list),
                () => Mend(site),
                () => Mend(site),
            ];
            faults[random.Next(faults.Length)]();
            site.Flock.Run(0.5 * (1 + random.Next(random.Next(2) == 0 ? 6 : 50)));
        }
        Mend(site);
        site.Flock.Apply(list);
        site.Settle();
        site.AwaitWrite();
    }

    private static void Mend(MirroredFlock site)
    {
        site.IsLinkCut = false;
        site.Flock.IsStoreUp = true;
        foreach (var node in site.Nodes)
        {
            node.PowerOn();
            node.IsConnected = true;
            site.Flock.Write(IntentKeys.Drains + node.Id, null);
        }
    }

    private static void Drain(MirroredFlock site, SimulatedNode node) =>
        site.Flock.Write(IntentKeys.Drains + node.Id, Encoding.UTF8.GetBytes(node.Name));

    private static InfoListing? Void(InfoListing? backup) =>
        backup is null
            ? null
            : backup with
            {
                Entries =
                [
                    .. backup.Entries.Select(entry =>
                        entry.Key.StartsWith(IntentKeys.Replicas, StringComparison.Ordinal)
                            ? new(
                                entry.Key,
                                BackupContents.VoidReplicas(ByteString.CopyFrom(entry.Value.Span)).Memory,
                                1
                            )
                            : entry
                    ),
                ],
            };
}
