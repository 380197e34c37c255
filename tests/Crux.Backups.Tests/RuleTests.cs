using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Khan.Model;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Backups.Tests;

public sealed class RuleTests
{
    private const long Hour = 3_600_000;

    private static readonly SnapshotSettings Nightly = new() { Schedule = new("0 3 * * *"), Keep = 2 };

    [Theory]
    [InlineData(2.9, false, PartStates.Pending)]
    [InlineData(3, true, PartStates.Pending)]
    [InlineData(4.1, true, PartStates.Late)]
    public void A_first_snapshot_is_due_at_the_next_scheduled_time_and_late_an_hour_after_it(
        double hours,
        bool starts,
        string state
    )
    {
        var record = new PartRecord { SinceUnixMs = Hour };
        Assert.Equal(starts, ScheduleRules.ShouldStart(Nightly, record, (long)(hours * Hour)));
        Assert.Equal(state, ScheduleRules.StateOf(Nightly, record, (long)(hours * Hour)));
    }

    [Fact]
    public void A_failure_is_shown_at_once_and_tried_again_after_a_pause()
    {
        var record = new PartRecord
        {
            Newest = Taken(3),
            Problem = "The bucket is full.",
            AttemptUnixMs = 27 * Hour,
        };
        Assert.False(ScheduleRules.ShouldStart(Nightly, record, (27 * Hour) + 1));
        Assert.True(ScheduleRules.ShouldStart(Nightly, record, (27 * Hour) + ScheduleRules.RetryMs));
        var part = StateRules.Describe(new("db1.0", Nightly), record, 27 * Hour);
        var trouble = Assert.Single(StateRules.TroublesOf([part], hasTarget: true, 27 * Hour));
        Assert.Equal("The backup of db1.0 failed. The bucket is full. Its newest snapshot is 24 h old.", trouble.Text);
    }

    [Fact]
    public void A_snapshot_from_a_clock_that_had_jumped_ahead_stops_no_later_one()
    {
        var record = new PartRecord { Newest = Taken(9_000), AttemptUnixMs = 9_000 * Hour };
        Assert.True(ScheduleRules.ShouldStart(Nightly, record, 30 * Hour));

        // The clock of the volume's node stays ahead.
        record.AttemptUnixMs = 30 * Hour;
        Assert.False(ScheduleRules.ShouldStart(Nightly, record, 50 * Hour));
        Assert.True(ScheduleRules.ShouldStart(Nightly, record, 51 * Hour));
    }

    [Fact]
    public void A_node_whose_clock_is_behind_does_not_get_one_snapshot_after_the_other() =>
        Assert.False(
            ScheduleRules.ShouldStart(
                Nightly,
                new() { Newest = Taken(2), AttemptUnixMs = (3 * Hour) + 5 },
                (3 * Hour) + 9
            )
        );

    [Fact]
    public void Without_a_target_data_is_named_unless_it_needs_no_backup_and_a_schedule_is_a_trouble()
    {
        Subject[] subjects = [new("a1.0", new()), new("b1.0", new() { IsUnwanted = true }), new("c1.0", Nightly)];
        var parts = subjects.Select(subject => StateRules.Describe(subject, null, 0)).ToList();
        Assert.Equal(
            [("No snapshot is taken of c1.0.", false), ("The data of a1.0 has no backup.", true)],
            StateRules.TroublesOf(parts, hasTarget: false, 0).Select(it => (it.Text, it.IsHint))
        );
    }

    [Fact]
    public void An_instance_that_was_frozen_three_times_in_vain_is_left_alone_until_its_next_scheduled_time()
    {
        var record = new PartRecord
        {
            Problem = "The last pass did not end.",
            AttemptUnixMs = 4 * Hour,
            CostlyFailures = 3,
        };
        Assert.False(ScheduleRules.ShouldStart(Nightly, record, 26 * Hour));
        Assert.True(ScheduleRules.ShouldStart(Nightly, record, 27 * Hour));
    }

    [Fact]
    public void Snapshots_by_hand_cost_no_other_its_place_and_stay()
    {
        Snapshot[] byHand = [.. Enumerable.Range(4, 3).Select(hour => new Snapshot(Taken(hour)) { IsManual = true })];
        var list = new SnapshotList([Taken(1), Taken(2), Taken(3), .. byHand], []);
        Assert.Empty(RetentionRules.Surplus(list, new() { Newest = byHand[^1] }, keep: 3));

        list = list with { Complete = [.. list.Complete, Taken(7)] };
        Assert.Equal([Taken(1)], RetentionRules.Surplus(list, new() { Newest = Taken(7) }, keep: 3));

        // Nor does the leader's second attempt after a command has failed.
        var failed = new PartRecord
        {
            Newest = Taken(3),
            Problem = "failed",
            AttemptUnixMs = 4 * Hour,
        };
        Assert.Equal(SnapshotCause.Extra, ScheduleRules.CauseOf(Nightly, failed, 5 * Hour));
        Assert.Equal(SnapshotCause.Schedule, ScheduleRules.CauseOf(Nightly, failed, 27 * Hour));
    }

    [Fact]
    public void Partial_snapshots_take_the_place_of_partial_ones_only()
    {
        Snapshot[] partial = [.. Enumerable.Range(3, 3).Select(hour => new Snapshot(Taken(hour)) { MissingFiles = 1 })];
        var list = new SnapshotList([Taken(1), Taken(2), .. partial], []);
        Assert.Equal(
            [partial[0]],
            RetentionRules.Surplus(list, new() { Newest = partial[^1], Problem = "It lacks a path." }, keep: 2)
        );
    }

    [Fact]
    public void A_restore_prefers_the_snapshots_of_its_own_flock_to_newer_ones_of_a_trial()
    {
        Snapshot[] all =
        [
            new(Taken(1)) { Flock = "own" },
            new(Taken(2)) { Flock = "own" },
            new(Taken(3)) { Flock = "trial" },
        ];
        Assert.Equal(all[1], SnapshotList.NewestOf(all, "own"));
        Assert.Equal(all[2], SnapshotList.NewestOf(all, "new"));
    }

    [Theory]
    [InlineData("own", null, "own", true)]
    [InlineData("own", null, "trial", false)]
    [InlineData("", null, "trial", false)]
    [InlineData("", "", "own", true)]
    [InlineData("own", "own", "own", true)]
    [InlineData("own", "removed", "own", false)]
    [InlineData("own", "none", "trial", false)]
    public void A_restored_target_is_claimed_only_by_the_flock_that_has_it_now(
        string then,
        string? now,
        string flock,
        bool mayWrite
    )
    {
        var backup = new Backup { Items = { ItemOf(then) } };
        Item[]? present = now switch
        {
            null => null,
            "removed" => [],
            _ => [ItemOf(now)],
        };

        Assert.Equal(!mayWrite, ClaimRules.Withdraw(backup, present, flock));
        Assert.Equal(mayWrite, ClaimRules.MayWrite(TargetRecord.Parser.ParseFrom(backup.Items[0].Value), flock));

        static Item ItemOf(string writer) =>
            new() { Key = BackupKeys.Target, Value = new TargetRecord { Writer = writer }.ToByteString() };
    }

    [Fact]
    public void Setting_a_target_claims_it_unless_another_flock_has_written_there_last()
    {
        var ofOther = new SnapshotList([new(Taken(1)) { Flock = "other" }], []);
        Assert.Equal("own", ClaimRules.WriterOf(before: null, new([], []), "own"));
        Assert.Equal("own", ClaimRules.WriterOf(new() { Writer = "own" }, ofOther, "own"));
        Assert.NotEqual("own", ClaimRules.WriterOf(before: null, ofOther, "own"));
        Assert.NotEqual("own", ClaimRules.WriterOf(new() { Writer = "other" }, new([], []), "own"));
    }

    [Fact]
    public void Retention_keeps_the_newest_whole_snapshots_and_deletes_nothing_after_a_failure_or_of_others()
    {
        for (var seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            var all = Enumerable
                .Range(1, 12)
                .Select(hour => new Snapshot(Taken(hour))
                {
                    Subject = random.Next(4) == 0 ? "other1.0" : "db1.0",
                    Flock = random.Next(4) == 0 ? "old" : "own",
                    MissingFiles = random.Next(6) == 0 ? 1 : 0,
                })
                .ToList();
            var list = new SnapshotList([.. all.Where(_ => random.Next(4) > 0)], []);
            list = list with { Unfinished = [.. all.Except(list.Complete)] };
            var record = new PartRecord
            {
                Newest = all[random.Next(all.Count)],
                Problem = random.Next(4) == 0 ? "failed" : "",
            };
            var keep = random.Next(4);

            var surplus = RetentionRules.Surplus(list, record, keep);

            var newest = record.Newest;
            var own = list
                .Complete.Where(it => (it.Subject, it.Flock, it.MissingFiles) == (newest.Subject, newest.Flock, 0))
                .ToList();
            Assert.All(surplus, it =>
                Assert.True((it.Subject, it.Flock) == (newest.Subject, newest.Flock) && it.UnixMs < newest.UnixMs)
            );
            if (!list.Complete.Contains(newest) || (record.Problem.Length > 0 && own.Contains(newest)))
                Assert.Empty(surplus);
            else if (!own.Contains(newest))
                Assert.Empty(
                    surplus.Intersect(
                        own.Where(it => it.UnixMs <= newest.UnixMs).TakeLast(keep == 0 ? all.Count : keep)
                    )
                );
            else
                Assert.Equal(
                    own.Where(it => it.UnixMs <= newest.UnixMs).SkipLast(keep == 0 ? all.Count : keep),
                    surplus.Intersect(own)
                );
        }
    }

    [Theory]
    [InlineData(null, false, false, false, "add --lost")]
    [InlineData(null, false, true, false, "add --lost")]
    [InlineData(null, false, false, true, null)]
    [InlineData("", false, false, false, null)]
    [InlineData("data", false, false, true, "Add --overwrite")]
    [InlineData("data", false, true, false, null)]
    [InlineData("data", true, true, true, "Stop it first")]
    [InlineData("data logs", false, true, false, "lacks db1.0.logs")]
    public void A_restore_replaces_only_what_its_flags_allow(
        string? names,
        bool inUse,
        bool overwrites,
        bool isLost,
        string? refusal
    )
    {
        var present = names is null
            ? null
            : new LocalVolumes { Names = { names.Split(' ', StringSplitOptions.RemoveEmptyEntries) }, InUse = inUse };
        var found = RestoreRules.FindRefusal(
            new()
            {
                Owner = "db1.0",
                Overwrites = overwrites,
                IsLost = isLost,
            },
            "n1",
            present,
            ["data"]
        );
        Assert.Equal(refusal is null, found is null);
        Assert.Contains(refusal ?? "", found ?? "");
    }

    [Fact]
    public void A_change_of_access_leads_to_an_extra_snapshot_that_costs_no_other_its_place()
    {
        var record = new PartRecord
        {
            Newest = Taken(2),
            AccessDigest = 5,
            AttemptUnixMs = 2 * Hour,
        };
        Assert.False(ScheduleRules.NeedsExtra(record, 5, 3 * Hour));
        Assert.True(ScheduleRules.NeedsExtra(record, 7, 2 * Hour));

        var list = new SnapshotList(
            [Taken(1), Taken(2), new(Taken(3)) { IsExtra = true }, new(Taken(4)) { IsExtra = true }],
            []
        );
        record = new()
        {
            Newest = list.Complete[^1],
            AccessDigest = 7,
            AttemptUnixMs = 4 * Hour,
        };
        Assert.Equal([list.Complete[2]], RetentionRules.Surplus(list, record, keep: 2));
        Assert.False(ScheduleRules.NeedsExtra(record, 9, 4 * Hour));
        Assert.True(ScheduleRules.NeedsExtra(record, 9, (4 * Hour) + ScheduleRules.ExtraPauseMs));
    }

    [Theory]
    [InlineData(1, "Ended Elsewhere", false, true)]
    [InlineData(1, "Ended Ended", true, true)]
    [InlineData(1, "Ended Ended", false, false)]
    [InlineData(1, "Ended Running", true, false)]
    [InlineData(29, "Elsewhere Elsewhere", true, false)]
    [InlineData(31, "Elsewhere Elsewhere", false, true)]
    public void A_young_lock_is_stale_only_if_its_own_machine_says_so(
        int minutes,
        string answers,
        bool haveAllAnswered,
        bool isStale
    ) =>
        Assert.Equal(
            isStale,
            LockRules.IsStale(
                new(),
                [.. answers.Split(' ').Select(Enum.Parse<LockHolder>)],
                haveAllAnswered,
                minutes * 60_000
            )
        );

    [Theory]
    [InlineData(500, 400, false, true)]
    [InlineData(499, 400, false, false)]
    [InlineData(100, 800, true, true)]
    [InlineData(99, 800, true, false)]
    [InlineData(3, 1, false, true)]
    [InlineData(2, 1, false, false)]
    public void A_staging_copy_leaves_a_reserve_on_a_disk_of_1000_GiB(
        long free,
        long volumes,
        bool isCloned,
        bool fits
    ) => Assert.Equal(fits, StagingRules.FindLack(new(1000L << 30, free << 30, 0), volumes << 30, isCloned) is null);

    private static Snapshot Taken(int hour) =>
        new()
        {
            Id = $"{hour:x8}",
            Subject = "db1.0",
            UnixMs = hour * Hour,
        };
}
