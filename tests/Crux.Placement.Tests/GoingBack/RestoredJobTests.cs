using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Placement.Tests.Order;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Jobs;
using Google.Protobuf;
using static Crux.Placement.Tests.Order.Shop;

namespace Crux.Placement.Tests.GoingBack;

/// <summary>A job runs again when its data goes back to before its run.</summary>
public sealed class RestoredJobTests
{
    private static readonly Shop First = new(),
        Second = new() { Job = "/quit new" };

    [Theory]
    [InlineData("rerun on change")]
    [InlineData("")]
    public void It_waits_for_the_apply_whose_plan_names_it_and_runs_once(string line)
    {
        var text = First.Text.Replace("rerun on change", line, StringComparison.Ordinal);
        var flock = First.Start();
        flock.Apply(text);
        StopAndRestore(flock, text, snapshotUnixMs: JobOf(flock).Runs[0].EndedUnixMs - 1);
        Assert.Single(JobOf(flock).Runs);

        var plan = flock.Preview(new() { List = SimulatedFlock.Body(text) });
        Assert.Equal(["db1 start", "job1 start"], plan.Services.Select(it => $"{it.Name} {it.Steps[0].Action}"));
        Assert.Contains("job1 runs again, because its data was restored from before its last run.", plan.Warnings);

        flock.Apply(text);
        flock.Run(0.5);
        Assert.False(flock.State.Services.Single(it => it.Name == "job1").Job.Record.Succeeded);
        flock.Run(60);
        flock.ReplaceProctor();
        flock.Run(60);
        Assert.Equal(["restored data", "apply"], JobOf(flock).Runs.Select(run => run.Cause));
        Assert.True(JobOf(flock).Succeeded);
    }

    [Fact]
    public void A_later_snapshot_runs_nothing()
    {
        var flock = First.Start();
        StopAndRestore(flock, First.Text, snapshotUnixMs: JobOf(flock).Runs[0].EndedUnixMs + 1);

        Assert.Equal(
            ["db1"],
            flock.Preview(new() { List = SimulatedFlock.Body(First.Text) }).Services.Select(it => it.Name)
        );
        flock.Apply(First.Text);
        flock.Run(60);
        Assert.Single(JobOf(flock).Runs);
    }

    [Theory]
    [InlineData(1, "rollback")]
    [InlineData(-1, "restored data")]
    public void After_a_rollback_the_earlier_migration_runs_only_if_the_snapshot_lacks_that_too(
        int offsetMs,
        string cause
    )
    {
        var flock = First.Start();
        var snapshotUnixMs = JobOf(flock).Runs[0].EndedUnixMs + offsetMs;
        flock.Apply(Second.Text);
        flock.Run(30);
        StopAndRestore(flock, Second.Text, snapshotUnixMs);

        var change = SimulatedFlock.ChangeOf(flock.Proctor.Intent, SimulatedFlock.Body(First.Text));
        var finished = new FinishedJobs(
            change.After,
            change.List!,
            new() { ReplacedAt = flock.Proctor.Intent.Revision }
        );
        var jobs = finished.ToWrites(flock.Proctor.Snapshot.Situation.NowUnixMs);
        flock.Commit(change.ToTransaction(allowsStop: false, default, jobs).Writes);
        flock.Run(60);

        Assert.Equal((cause, true), (JobOf(flock).Runs[0].Cause, JobOf(flock).Succeeded));
    }

    [Theory]
    [InlineData("mount files at \"/data\"", "volume files")]
    [InlineData("mount \"/srv/app\" at \"/data\"", "")]
    public void A_migration_that_has_the_files_of_its_application_waits_for_that_to_start(string mount, string volume)
    {
        var flock = SimulatedContainers.NewFlock(1);
        flock.RunContainers(Text(count: 1));
        flock.RunContainers(Text(count: 0));
        Restore(flock, JobOf(flock).Runs[0].EndedUnixMs - 1);
        Assert.Single(JobOf(flock).Runs);

        flock.RunContainers(Text(count: 1));
        Assert.Equal(
            ("restored data", true, 1),
            (JobOf(flock).Runs[0].Cause, JobOf(flock).Succeeded, flock.Serving("app1"))
        );

        string Text(int count) =>
            $$"""
                {{volume}}
                once job1 {
                  image "app"
                  exec "/quit"
                  {{mount}}
                }
                run app1 x{{count}} after job1 {
                  image "app"
                  exec "/app"
                  {{mount}}
                }
                """;
    }

    private static void StopAndRestore(SimulatedFlock flock, string text, long snapshotUnixMs)
    {
        flock.Apply(text.Replace("run db1", "run db1 x0", StringComparison.Ordinal));
        flock.Run(10);
        Restore(flock, snapshotUnixMs);
    }

    // The bindings as the leader's restore leaves them. A job has no snapshots of its mounts.
    private static void Restore(SimulatedFlock flock, long snapshotUnixMs)
    {
        var intent = flock.Proctor.Intent;
        var writes =
            from key in intent.Entries.Keys
            where
                intent.FindBinding(key) is not null
                && !key.StartsWith($"{IntentKeys.Mounts}job1", StringComparison.Ordinal)
            let restored = new VolumeBinding(intent.FindBinding(key))
            {
                EmptiedAt = 0,
                RestoredAt = intent.Revision + 1,
                SnapshotUnixMs = snapshotUnixMs,
            }
            select new InfoWrite(key, restored.ToByteArray());
        flock.Commit([.. writes]);
        flock.Run(30);
    }
}
