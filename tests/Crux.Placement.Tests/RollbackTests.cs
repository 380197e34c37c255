using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.History;
using Crux.Placement.Tests.Order;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Jobs;
using Google.Protobuf;
using static Crux.Placement.Tests.Order.Shop;

namespace Crux.Placement.Tests;

public sealed class RollbackTests
{
    private static readonly Shop First = new(),
        Second = new() { Job = "/quit new", Web = "/web new" };

    [Fact]
    public void A_finished_migration_does_not_run_again_and_each_rollout_names_its_revision()
    {
        var flock = First.Start();
        Apply(flock, Second);
        flock.RunUntil(() => StateOf(flock, "web1") == "2 done");

        // The old migration would fail on the new schema.
        flock.Nodes.ForEach(node => node.Crashes.Add("job1"));
        Apply(flock, First, rollbackTo: 1);
        flock.RunUntil(() => StateOf(flock, "web1") == "3 done");

        Assert.Equal(["rollback", "apply", "apply"], JobOf(flock).Runs.Select(run => run.Cause));
        var record = flock.Proctor.Intent.Rollouts["web1"].Record!;
        Assert.Equal((3, 2), (record.Current.ListRevision, record.History[0].ListRevision));
    }

    [Fact]
    public void A_failed_migration_does_not_hold_up_the_way_back_and_runs_when_its_revision_returns()
    {
        var flock = First.Start();
        flock.Nodes.ForEach(node => node.Crashes.Add("job1"));
        Apply(flock, Second);
        flock.Run(20);

        Apply(flock, First, rollbackTo: 1);
        flock.Run(30);
        Assert.Equal(("3 done", "rollback"), (StateOf(flock, "web1"), JobOf(flock).Runs[0].Cause));
        Assert.Equal([false, true, false], HistoryBook.Read(flock.Proctor.Intent, "shop").Select(it => it.Failed));

        flock.Nodes.ForEach(node => node.Crashes.Clear());
        Apply(flock, Second, rollbackTo: 2);
        flock.RunUntil(() => StateOf(flock, "web1") == "4 done");
        Assert.Equal(("apply", ""), (JobOf(flock).Runs[0].Cause, JobOf(flock).Runs[0].Failure));
    }

    [Fact]
    public void A_migration_that_a_later_revision_has_dropped_stays_finished()
    {
        var flock = First.Start();
        var without = SimulatedFlock.Body("run db1 {\n exec \"/db\"\n volume data\n}\n");
        Apply(flock, without, rollbackTo: 0);
        flock.Run(30);

        flock.Nodes.ForEach(node => node.Crashes.Add("job1"));
        Apply(flock, First, rollbackTo: 1);
        flock.RunUntil(() => flock.Serving("web1") == 2);
        Assert.Equal("rollback", Assert.Single(JobOf(flock).Runs).Cause);
    }

    private static void Apply(SimulatedFlock flock, Shop shop, long rollbackTo = 0) =>
        Apply(flock, SimulatedFlock.Body(shop.Text), rollbackTo);

    // The decisions of a node's handler, without the documents that it stores.
    private static void Apply(SimulatedFlock flock, ListBody body, long rollbackTo)
    {
        var intent = flock.Proctor.Intent;
        var change = SimulatedFlock.ChangeOf(intent, body);
        var book = new HistoryBook(intent, "shop", SimulatedFlock.Signatures, _ => "root");
        var closed = book.Close(job => JobCalendar.HasSucceeded(job, intent.Jobs.GetValueOrDefault(job.Name)));
        var next = new ListRevision { Contents = new RevisionDocuments(change.After, change.List!, []).Contents.Hash };
        var jobs =
            rollbackTo == 0
                ? []
                : new FinishedJobs(change.After, change.List!, closed[(int)rollbackTo - 1]).ToWrites(nowUnixMs: 1);
        InfoWrite history = new(IntentKeys.Histories + "shop", book.Append(closed, change, next).ToByteArray());
        flock.Commit(change.ToTransaction(allowsStop: false, default, [.. jobs, history]).Writes);
    }
}
