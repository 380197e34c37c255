using System.Globalization;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Jobs;

namespace Crux.Placement.Tests;

public sealed class JobTests
{
    private readonly SimulatedFlock _flock = new(3);

    private int Starts => _flock.Nodes.Sum(node => node.StartRequests);

    private JobRecord Record => _flock.Proctor.Intent.Jobs["job1"];

    [Fact]
    public void A_finished_once_job_never_runs_again_unless_the_operator_asks()
    {
        _flock.Apply("once job1 on all { exec \"/quit\" }");
        _flock.RunUntil(() => Starts == 3);
        // Its result is known only to the nodes when the leader changes.
        _flock.IsStoreUp = false;
        _flock.Run(5);
        _flock.ReplaceProctor();
        _flock.IsStoreUp = true;
        _flock.Run(30);
        _flock.Write(IntentKeys.Lists + "shop", null);
        _flock.Run(10);
        _flock.Apply("once job1 { exec \"/quit\" \"changed\" }");
        _flock.Run(10);
        Assert.Equal((3, true, 0), (Starts, Record.Succeeded, _flock.State.Instances.Count));

        _flock.Write(IntentKeys.JobRequests + "job1", []);
        _flock.Run(30);
        Assert.Equal(4, Starts);
        Assert.Equal(["operator", "apply"], Record.Runs.Select(run => run.Cause));
        Assert.Empty(_flock.Proctor.Intent.Rollouts);
    }

    [Fact]
    public void A_migration_runs_again_on_a_volume_that_began_empty_and_its_dependants_wait()
    {
        const string List = """
            run db1 {
              exec "/db"
              volume data
            }
            once job1 after db1 { exec "/quit" }
            run web1 after job1
            """;
        _flock.Apply(List);
        _flock.Run(30);
        _flock.Write(IntentKeys.Lists + "shop", null);
        _flock.Run(10);
        _flock.Apply(List);
        _flock.Run(30);
        Assert.Equal(["apply"], Record.Runs.Select(run => run.Cause));

        _flock.Write(IntentKeys.Lists + "shop", null);
        _flock.Run(10);
        _flock.Nodes.ForEach(node => node.Volumes.Clear());
        _flock.Run(2);
        _flock.Write(IntentKeys.Volumes + "db1.0.data", null);
        _flock.Invariant = () =>
            Assert.True(_flock.Pids("web1").Count == 0 || Record.Runs is [{ EndedUnixMs: > 0 }, _]);
        _flock.Apply(List);
        _flock.Run(60);

        Assert.Equal(["new data", "apply"], Record.Runs.Select(run => run.Cause));
        Assert.Equal(1, _flock.Serving("web1"));
    }

    [Fact]
    public void A_further_volume_or_replica_is_no_reason_to_run_a_job_again()
    {
        _flock.Apply("run web1 { volume data }\nonce job1 after web1 { exec \"/quit\" }");
        _flock.Run(30);

        _flock.Apply("run web1 x2 {\nvolume data\nvolume logs\n}\nonce job1 after web1 { exec \"/quit\" }");
        _flock.Run(60);

        Assert.Equal(2, _flock.Serving("web1"));
        Assert.Single(Record.Runs);
    }

    [Fact]
    public void With_rerun_on_change_a_job_runs_again_when_its_deleted_list_returns()
    {
        const string List = "once job1 {\nexec \"/quit\"\nrerun on change\n}";
        _flock.Apply(List);
        _flock.Run(20);

        _flock.Commit(
            ListChange.Delete(_flock.Proctor.Intent, "shop").ToTransaction(allowsStop: false, default).Writes
        );
        _flock.Apply(List);
        _flock.Run(20);

        Assert.Equal((2, true), (Starts, Record.Succeeded));
    }

    [Fact]
    public void With_rerun_on_change_what_comes_after_a_job_waits_for_its_new_version()
    {
        ApplyWith("exec \"/quit\"", count: 1);
        _flock.RunUntil(() => _flock.Serving("web1") == 1);
        ApplyWith("exec \"/crash\"", count: 2);
        _flock.Run(60);
        Assert.Equal((2, 1), (Record.Runs.Count, _flock.Serving("web1")));

        ApplyWith("exec \"/quit\" \"mended\"", count: 2);
        _flock.RunUntil(() => _flock.Serving("web1") == 2);
        _flock.Run(60);
        Assert.Equal((3, true), (Record.Runs.Count, Record.Succeeded));

        void ApplyWith(string exec, int count) =>
            _flock.Apply($"once job1 {{\n{exec}\nrerun on change\n}}\nrun web1 x{count} after job1");
    }

    [Fact]
    public void A_failed_job_holds_back_what_comes_after_it_and_runs_again_when_it_is_changed()
    {
        _flock.Apply("once job1 { exec \"/crash\" }\nrun web1 after job1");
        _flock.Run(60);
        Assert.Equal((1, "the job job1 to succeed"), (Starts, _flock.State.Services[1].WaitsFor));
        Assert.StartsWith("job1.0 on n1 failed", Record.Runs[0].Failure, StringComparison.Ordinal);
        _flock.Apply("once job1 { exec \"/quit\" }\nrun web1 after job1");
        _flock.RunUntil(() => _flock.Serving("web1") == 1);
    }

    [Fact]
    public void Runs_do_not_overlap_move_from_a_dead_node_and_end_at_their_deadline()
    {
        _flock.Invariant = () => Assert.InRange(_flock.Running("job1").Count, 0, 1);
        _flock.Apply("every \"* * * * *\" run job1 {\n exec \"/slow\"\n deadline 200s\n}");
        _flock.Run(55);
        Assert.Equal(0, Starts);
        _flock.Run(15);
        _flock.Nodes[0].PowerOff();
        _flock.Run(180);
        Assert.Equal(("n2", 1), (_flock.Where("job1"), Record.Runs.Count));
        _flock.Run(20);
        Assert.Equal(["", "it did not finish within its deadline"], Record.Runs.Select(run => run.Failure));

        // Its share on disk still has the first run.
        _flock.Nodes[0].PowerOn();
        _flock.Run(10);
        Assert.Equal(1, _flock.Nodes[0].StartRequests);
    }

    [Theory]
    [InlineData("2027-03-27", 0, "27 01:00, 28 01:00, 29 00:00")]
    [InlineData("2027-10-29T12:00", 0, "30 00:00, 31 00:00, 01 01:00")]
    [InlineData("2027-01-01T12:00", 500, "15 12:00, 16 00:00, 17 00:00, 18 00:00")]
    public void A_nightly_job_runs_once_on_the_days_when_clocks_change_and_once_after_an_outage(
        string start,
        int outageDays,
        string expected
    )
    {
        var job = AppliedList.Of(SimulatedFlock.Body("every \"0 2 * * *\" in \"Europe/Berlin\" run web1")).Services[0];
        var (intent, began) = (
            new IntentSnapshot(),
            DateTimeOffset.Parse(start, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal)
        );
        foreach (
            var now in Enumerable
                .Range(0, 3 * 24 * 60)
                .Select(minute => began.AddDays(outageDays).AddMinutes(minute))
                .Prepend(began)
        )
        {
            var record = JobCalendar.Advance(job, intent, now.ToUnixTimeMilliseconds()).Record;
            JobCalendar.CurrentOf(record)?.EndedUnixMs = 1;
            intent = intent with { Jobs = intent.Jobs.SetItem("web1", record) };
        }
        Assert.Equal(
            expected,
            string.Join(
                ", ",
                intent
                    .Jobs["web1"]
                    .Runs.Reverse()
                    .Select(run => $"{DateTimeOffset.FromUnixTimeMilliseconds(run.StartedUnixMs):dd HH:mm}")
            )
        );
    }
}
