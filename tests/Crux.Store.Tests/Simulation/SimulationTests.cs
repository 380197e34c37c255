namespace Crux.Store.Tests.Simulation;

public sealed class SimulationTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 10)];

    [Theory, MemberData(nameof(Seeds))]
    public void Histories_under_faults_are_linearizable_and_watches_skip_nothing_unannounced(int seed)
    {
        var run = new FaultRun((ulong)seed);

        Assert.True(run.History.Count > 300, $"Only {run.History.Count} calls finished.");
        Assert.True(Linearizability.Holds(run.History));
        // Every revision belongs to exactly one acknowledged write, so no retry was applied twice.
        var writes = run
            .History.Where(call => call is { IsWrite: true, Succeeded: true })
            .OrderBy(call => call.Revision)
            .ToList();
        Assert.Equal(
            Enumerable.Range(1, (int)run.WatchedUpTo).Select(revision => (long)revision),
            writes.Select(call => call.Revision)
        );
        Assert.Equal(
            writes
                .Where(call => !run.Gaps.Exists(gap => gap.After < call.Revision && call.Revision <= gap.UpTo))
                .Select(call => (call.Revision, call.Key, call.Value)),
            run.Watched.Select(batch =>
                (
                    batch.Revision,
                    batch.Writes[0].Key,
                    batch.Writes[0].HasValue ? batch.Writes[0].Value.ToStringUtf8() : null
                )
            )
        );
    }

    [Fact]
    public void A_run_repeats_exactly_and_meets_every_kind_of_fault()
    {
        var run = new FaultRun(1);

        Assert.Equal(run.History, new FaultRun(1).History);
        int[] counts =
        [
            run.Cluster.Elections,
            run.Cluster.RosterChanges,
            run.Cluster.SnapshotParts,
            run.Cluster.Files.Sum(file => file.TornWrites),
            run.Gaps.Count,
            run.Watched.Count,
        ];
        Assert.True(counts.All(count => count >= 3), string.Join(", ", counts));
    }

    [Fact]
    public void The_checker_catches_reads_that_skip_the_read_index() =>
        Assert.False(Linearizability.Holds(new FaultRun(1, readsLocally: true).History));

    [Theory]
    [InlineData(4, true)]
    [InlineData(6, false)]
    public void The_checker_allows_an_old_value_only_while_the_new_write_is_unfinished(long readStart, bool holds) =>
        Assert.Equal(
            holds,
            Linearizability.Holds([
                new("k", 1, 2, true, "old", 1),
                new("k", 3, 5, true, "new", 2),
                new("k", readStart, 7, false, "old", 1),
            ])
        );
}
