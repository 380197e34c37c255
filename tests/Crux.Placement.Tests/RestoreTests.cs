using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Jobs;
using Crux.Scheduling.Leases;
using Google.Protobuf;

namespace Crux.Placement.Tests;

/// <summary>A store that is restored, new or full.</summary>
public sealed class RestoreTests
{
    private const string Old = "run web1 x2\nonce migrate1 after gate1 { exec \"/quit\" }\n";
    private const string New = Old + "run gate1 { exec \"/gate\" }\n";
    private const string Ledger = "run ledger1 {\nexec \"/ledger\"\nexclusive\n}";

    private readonly SimulatedFlock _flock = new(3);

    private int Starts => _flock.Nodes.Sum(node => node.StartRequests);

    private string Release =>
        string.Join(
            ", ",
            _flock
                .Preview(new() { Release = true })
                .Services.SelectMany(it => it.Steps.Select(step => $"{step.Action} {it.Name}"))
        );

    [Fact]
    public void A_restore_with_a_hold_stops_nothing_and_runs_no_job_until_the_operator_has_seen_the_difference()
    {
        var backup = BackUp(Old);
        Apply(New);
        Assert.True(_flock.Proctor.Intent.Jobs["migrate1"].Succeeded);
        var (starts, pids) = (Starts, _flock.Pids("gate1"));
        _flock.Invariant = () => Assert.Equal((starts, pids[0]), (Starts, _flock.Pids("gate1").Single()));

        _flock.Restore(backup, holds: true);
        _flock.Run(3_600);
        Assert.Equal((HoldCause.Restore, "stop gate1, run migrate1"), (_flock.State.Hold.Cause, Release));

        Apply(New);
        Assert.Equal("run migrate1", Release);
        _flock.Write(
            IntentKeys.Jobs + "migrate1",
            JobCalendar.AsSucceeded("migrate1", _flock.Proctor.Intent, 1).ToByteArray()
        );
        _flock.ReleaseHold();
        _flock.Run(30);
        Assert.Null(_flock.State.Hold);
    }

    [Fact]
    public void A_restore_without_a_hold_stops_newer_services_under_an_epoch_that_was_never_used()
    {
        var backup = BackUp(Old);
        _flock.ReplaceProctor();
        Apply(New);
        var epoch = _flock.Proctor.Epoch;

        _flock.Restore(backup);
        Assert.InRange(_flock.Proctor.Epoch, epoch + 1, ulong.MaxValue);
        _flock.Run(20);
        Assert.Equal(("", null), (_flock.Where("gate1"), _flock.State.Hold));
    }

    // With several leaders first, the new store's epoch is above the nodes' when they come.
    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_new_store_holds_whatever_its_epoch(int leadersAlone)
    {
        Apply(New);
        _flock.Nodes.ForEach(node => node.IsConnected = false);
        _flock.Restore(backup: null);
        for (var count = 0; count < leadersAlone; count++)
            _flock.ReplaceProctor();
        _flock.Run(15);
        _flock.Nodes.ForEach(node => node.IsConnected = true);
        _flock.Run(60);
        _flock.ReplaceProctor();
        _flock.Run(60);
        Assert.Equal(
            (HoldCause.NewStore, 2, "stop gate1, stop web1, stop web1"),
            (_flock.State.Hold.Cause, _flock.Serving("web1"), Release)
        );

        _flock.ReleaseHold();
        _flock.Run(5);
        Assert.Equal((null, 0), (_flock.State.Hold, _flock.Serving("web1")));
    }

    [Fact]
    public void The_first_epoch_of_a_new_store_waits_for_the_leases_of_the_old_one()
    {
        Apply(Ledger);
        var newcomer = new SimulatedNode(4);
        _flock.Nodes.ForEach(node => node.IsConnected = false);
        _flock.Nodes[1].IsStarting = true;
        _flock.Nodes.Add(newcomer);
        _flock.Invariant = () => Assert.InRange(_flock.Running("ledger1").Count, 0, 1);

        _flock.Restore(backup: null);
        Apply(Ledger);
        _flock.Run(15);
        Assert.Equal((1UL, "n4"), (_flock.Proctor.Epoch, _flock.Where("ledger1")));
    }

    [Fact]
    public void A_lease_is_not_given_to_a_second_node_that_has_an_instance_of_the_same_id()
    {
        var (leases, now) = (new LeaseBook(2, Instant.Zero), Instant.Zero + TimeSpan.FromMinutes(1));
        var assignment = new Assignment
        {
            Service = "ledger1",
            Epoch = 1,
            Serial = 1,
            Exclusive = true,
        };
        var status = new InstanceStatus { Id = assignment.Id, Pid = 7 };
        var report = new DeanReport
        {
            Instances =
            {
                new InstanceReport
                {
                    Started = true,
                    Assignment = assignment,
                    Status = status,
                },
            },
        };

        Assert.Equal([assignment.Id], leases.Grant(new NodeId(0, 1), report, node: null, isFenced: true, now));
        Assert.Empty(leases.Grant(new NodeId(0, 2), report, node: null, isFenced: true, now));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_copy_of_a_volume_that_is_in_use_wins_over_a_restored_binding(bool holds)
    {
        var backup = MoveVolumeAfterBackup();
        var pids = _flock.Pids("web1");
        _flock.Restore(backup, holds);
        _flock.Run(30);
        _flock.ReleaseHold();
        _flock.Run(5);
        Assert.Equal(pids, _flock.Pids("web1"));

        _flock.Write(IntentKeys.Restarts + "web1", []);
        _flock.Run(10);
        Assert.Equal(("n2", "n2"), (_flock.Where("web1"), _flock.Proctor.Intent.Volumes["web1.0.data"].Node));
    }

    [Theory]
    [InlineData(true, "crux node forget n2")]
    [InlineData(false, "copies of the volume web1.0.data on n1, n2")]
    public void No_instance_starts_on_a_restored_binding_while_another_copy_may_be_newer(bool isNewerAway, string told)
    {
        var backup = MoveVolumeAfterBackup();
        if (isNewerAway)
            _flock.Nodes[1].PowerOff();
        else
            Apply("run web1 x0 { volume data }");
        _flock.Restore(backup);
        _flock.Run(400);

        Assert.Empty(_flock.Running("web1"));
        Assert.Contains(told, _flock.State.Services[0].WaitsFor);
    }

    [Fact]
    public void In_a_full_store_results_and_bindings_are_stored_and_garbage_makes_room_for_the_rest()
    {
        var padding = $"env A = \"{new string('a', 2_000)}\"";
        _flock.Apply($"run big1 {{\nexec \"/big\"\n{padding}\n}}", name: "big");
        Apply("run web1");
        _flock.Apply(
            "run web1 { exec \"/new\" }\nrun db1 {\nexec \"/db\"\nvolume data\n}\nonce job1 { exec \"/quit\" }"
        );
        _flock.Store.Fill();
        _flock.Run(30);
        Assert.Equal((1, true), (_flock.Serving("db1"), _flock.Proctor.Intent.Jobs["job1"].Succeeded));
        Assert.Contains("full", Assert.Single(_flock.Proctor.Snapshot.Warnings));

        // A new leader can still begin, and what only garbage collection frees is enough for the waiting update.
        _flock.ReplaceProctor();
        _flock.Commit([new(IntentKeys.Lists + "big", null), new(IntentKeys.Tables + "big", null)]);
        _flock.Store.Fill();
        _flock.RunUntil(() => _flock.Rollout is { Summary.Number: 2, State: "done" });
    }

    private InfoListing MoveVolumeAfterBackup()
    {
        var backup = BackUp("run web1 { volume data }");
        _flock.Nodes[0].PowerOff();
        _flock.Run(15);
        _flock.Write(IntentKeys.Volumes + "web1.0.data", null);
        _flock.Run(10);
        _flock.Nodes[0].PowerOn();
        _flock.Run(10);
        Assert.Equal("n2", _flock.Where("web1"));
        return backup;
    }

    private InfoListing BackUp(string list)
    {
        Apply(list);
        return _flock.Store.List();
    }

    private void Apply(string list)
    {
        _flock.Apply(list);
        _flock.Run(20);
    }
}
