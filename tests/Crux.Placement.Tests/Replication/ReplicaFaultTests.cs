using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Replication;
using Google.Protobuf;

namespace Crux.Placement.Tests.Replication;

/// <summary>The arbiter under random faults. CRUX_TEST_LONG=1 runs more seeds.</summary>
public sealed class ReplicaFaultTests
{
    private const int FaultsPerSeed = 30;

    private static readonly int Seeds = Environment.GetEnvironmentVariable("CRUX_TEST_LONG") == "1" ? 20_000 : 600;

    [Fact]
    public void No_acknowledged_write_is_lost_never_two_nodes_serve_and_in_the_end_there_are_two_copies()
    {
        var takeovers = 0;
        for (var seed = 0; seed < Seeds; seed++)
        {
            var run = new ReplicaRun((ulong)seed);
            if (Record.Exception(() => Play(run)) is { } failure)
                Assert.Fail($"Seed {seed}: {failure.Message}");
            takeovers += run.Store.History.Zip(run.Store.History.Skip(1)).Count(IsTakeover);
        }
        Assert.InRange(takeovers, Seeds, int.MaxValue);
    }

    [Theory]
    [InlineData(PlantedFault.PermitWithoutSwap)]
    [InlineData(PlantedFault.PermitKept)]
    [InlineData(PlantedFault.ConsistentIsEnough)]
    [InlineData(PlantedFault.ThawBeforeKill)]
    [InlineData(PlantedFault.BackupBelieved)]
    public void A_planted_fault_is_found_as_a_lost_write_or_a_second_writer(PlantedFault fault)
    {
        var failures = Enumerable
            .Range(0, Seeds)
            .Select(seed => Record.Exception(() => Play(new((ulong)seed) { Planted = fault })));

        Assert.Contains(failures, failure => failure is InvalidOperationException);
    }

    private static bool IsTakeover((ReplicaRecord Before, ReplicaRecord After) change) =>
        change.After is { IsMirrored: false, IsRestored: false } && change.After.Primary == change.Before.Secondary;

    private static void Play(ReplicaRun run)
    {
        run.RunUntilWritten();
        run.IsErratic = run.Random.Next(2) == 0;
        for (var count = 0; count < FaultsPerSeed; count++)
        {
            Strike(run);
            // Often the next fault comes in the middle of what the last one has set off.
            if (run.Random.Next(3) == 0)
                run.RunUntil(() => run.IsWhole, 40);
            run.Run(run.Random.NextDouble() * 6);
        }

        run.Nodes.ForEach(node => node.Mend());
        run.LinkCutUntil = run.Store.DownUntil = run.Now;
        run.IsErratic = false;
        run.Run(10);
        run.RunUntil(() => run.IsWhole, 60);
        if (run.Store.Record.IsRestored)
            ChooseCopy(run);
        run.RunUntil(() => run.IsWhole);
        Assert.True(run.IsWhole, run.Story);
        Assert.True(double.IsFinite(run.RunUntilWritten()), run.Story);
    }

    // After a restore, copies that have both changed, or don't name each other, wait for an operator.
    private static void ChooseCopy(ReplicaRun run)
    {
        var best = run
            .Nodes.Select(node => node.Drbd)
            .Where(drbd =>
                drbd is { Disk: not DiskState.Inconsistent } && (run.Acknowledged & ~drbd.Stored.Writes).IsZero
            )
            .OrderByDescending(drbd => drbd!.HasPermit || drbd.Stored.IsPeerBehind)
            .First()!;
        run.WantedSecondary = null;
        run.Store.Put(new(0, best.Stored.Id, best.Stored.Peer) { IsForced = true });
    }

    private static void Strike(ReplicaRun run)
    {
        var node = run.Random.Next(2) == 0 ? run.Primary : run.Secondary;
        var until = run.In(run.Random.NextDouble() * (run.Random.Next(2) == 0 ? 4 : 30));
        (string Name, Action Begin)[] faults =
        [
            ("power off", () => node.PowerOff(until)),
            ("all power off", () => run.Nodes.ForEach(each => each.PowerOff(run.In(run.Random.NextDouble() * 20)))),
            ("pause", () => node.PausedUntil = until),
            ("isolation", () => node.IsolatedUntil = until),
            ("no store", () => node.NoStoreUntil = until),
            ("store down", () => run.Store.DownUntil = until),
            ("link cut", () => run.LinkCutUntil = until),
            ("daemon killed", () => node.KillDaemon(until)),
            ("disk broken", () => node.DiskBrokenUntil = until),
            ("switchover", () => run.WantedPrimary = node.Id),
            ("new copy", () => WantNewCopy(run)),
            ("restore", () => Restore(run)),
        ];
        var (name, begin) = faults[run.Random.Next(faults.Length)];
        run.Note($"== {name}, n{node.Id.Low}, until {until}");
        begin();
    }

    private static void WantNewCopy(ReplicaRun run)
    {
        var third = run.Nodes.Single(node => node != run.Primary && node != run.Secondary);
        if (run.Store.Record is { IsMirrored: false, IsRestored: false } && run.WantedSecondary is null)
            run.WantedSecondary = new(third.Id, run.Random.NextUInt64());
    }

    private static void Restore(ReplicaRun run)
    {
        if (run.Random.Next(4) != 0)
            return;
        var old = new ReplicaSet().With(run.Store.History[run.Random.Next(run.Store.History.Count)], nowUnixMs: 0);
        run.Store.Put(ReplicaSet.Parser.ParseFrom(BackupContents.VoidReplicas(old.ToByteString())).ToRecord(0));
    }
}
