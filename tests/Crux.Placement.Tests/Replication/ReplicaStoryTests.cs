using Crux.Scheduling.Replication;

namespace Crux.Placement.Tests.Replication;

/// <summary>What the arbiter does about one fault at a time. Times are virtual.</summary>
public sealed class ReplicaStoryTests
{
    private readonly ReplicaRun _run = new(1);
    private readonly ModelNode _first,
        _second;

    public ReplicaStoryTests()
    {
        _first = _run.Primary;
        _second = _run.Secondary;
        _run.RunUntilWritten();
        Assert.True(_run.IsWhole);
    }

    [Fact]
    public void When_the_primary_loses_power_the_other_copy_serves_and_the_first_returns_as_secondary()
    {
        _first.PowerOff(_run.In(60));

        Assert.InRange(_run.RunUntilWritten(), 4, 8);
        Assert.True(double.IsFinite(_run.RunUntil(() => _run.IsWhole)));
        Assert.Equal((_second, _first), (_run.Primary, _run.Secondary));
    }

    [Fact]
    public void When_the_secondary_loses_power_the_primary_goes_on_once_it_is_listed_alone()
    {
        _second.PowerOff(Instant.Never);
        _run.Store.DownUntil = _run.In(10);

        Assert.InRange(_run.RunUntilWritten(), 10, 11);
        Assert.Equal((_first, false), (_run.Primary, _run.Store.Record.IsMirrored));
    }

    [Fact]
    public void Neither_a_dead_daemon_nor_a_dead_store_stops_a_write_or_changes_the_record()
    {
        var record = _run.Store.Record;
        _first.KillDaemon(_run.In(100));
        Assert.All(Enumerable.Range(0, 600).Select(_ => _run.RunUntilWritten()), pause => Assert.Equal(0.1, pause));
        _run.Store.DownUntil = _run.In(100);
        Assert.All(Enumerable.Range(0, 1_200).Select(_ => _run.RunUntilWritten()), pause => Assert.Equal(0.1, pause));

        Assert.Equal(record, _run.Store.Record);
    }

    [Fact]
    public void New_copies_that_meet_late_keep_the_primary_that_proctor_chose()
    {
        foreach (var seed in Enumerable.Range(1, 20))
        {
            var run = new ReplicaRun((ulong)seed);
            var chosen = run.Primary;
            run.LinkCutUntil = run.In(30);

            run.Run(60);

            Assert.True(run.IsWhole);
            Assert.All(run.Store.History, record => Assert.Equal(chosen.Id, record.Primary.Node));
        }
    }

    [Fact]
    public void A_cut_link_between_two_living_nodes_causes_no_failover()
    {
        _run.LinkCutUntil = _run.In(60);

        Assert.InRange(_run.RunUntilWritten(), 1, 3.5);
        _run.Run(90);
        Assert.Equal((_first, true), (_run.Primary, _run.IsWhole));
    }

    [Fact]
    public void A_copy_that_is_not_current_waits_until_an_operator_forces_it()
    {
        _second.PowerOff(_run.In(20));
        _run.Run(10);
        _first.PowerOff(Instant.Never);

        Assert.Equal(double.PositiveInfinity, _run.RunUntilWritten());
        Assert.Equal(ReplicaWait.Peer, _second.WaitsFor);

        var record = _run.Store.Record;
        _run.Acknowledged = 0;
        _run.Store.Put(new(0, record.Secondary, record.Primary) { IsForced = true });
        Assert.InRange(_run.RunUntilWritten(), 0, 2);
        Assert.False(_run.Store.Record.IsForced);
    }

    [Fact]
    public void After_a_power_cut_the_only_current_copy_starts_without_the_other()
    {
        _second.PowerOff(Instant.Never);
        _run.Run(10);
        _first.PowerOff(_run.In(5));

        Assert.InRange(_run.RunUntilWritten(), 5, 7);
    }

    [Fact]
    public void After_a_power_cut_of_two_current_copies_each_waits_for_the_other()
    {
        _first.PowerOff(_run.In(5));
        _second.PowerOff(_run.In(60));

        Assert.InRange(_run.RunUntilWritten(), 60, 70);
    }

    [Fact]
    public void A_lost_only_copy_is_not_made_anew_from_an_old_one()
    {
        _second.PowerOff(_run.In(20));
        _run.Run(10);
        _first.Wipe();

        Assert.Equal(double.PositiveInfinity, _run.RunUntilWritten());
    }

    [Fact]
    public void A_primary_whose_disk_fails_hands_over()
    {
        _first.DiskBrokenUntil = Instant.Never;
        _run.Run(3);

        Assert.Equal((_second, 0.1), (_run.Primary, _run.RunUntilWritten()));
    }

    [Fact]
    public void A_switchover_keeps_both_copies_current()
    {
        _run.WantedPrimary = _second.Id;
        _run.Run(3);

        Assert.Equal((_second, true), (_run.Primary, _run.IsWhole));
        Assert.All(_run.Store.History.Skip(1), record => Assert.True(record.IsMirrored));
    }

    [Fact]
    public void A_third_node_gets_a_copy_and_the_lost_one_is_set_aside_when_it_returns()
    {
        _second.PowerOff(_run.In(60));
        _run.Run(10);
        _run.WantedSecondary = new(_run.Nodes[2].Id, 3);
        _run.Run(60);

        Assert.Equal((_run.Nodes[2], true), (_run.Secondary, _run.IsWhole));
        Assert.Null(_second.Drbd);
    }
}
