using Crux.Machines;
using Crux.Store.Keepers;
using Crux.Store.Storage;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Tests.Simulation;

/// <summary>After a restore node 0 is the only keeper, and its log is a snapshot at index 1. Nodes 1 to 3 are free.</summary>
public sealed class LearnerTests
{
    private const int SnapshotParts = 10;

    private static readonly TimeSpan Limit = SimulatedCluster.Options.GiveUpAfter;

    private readonly SimulatedCluster _cluster = new(new SeededRandom(7), keepers: 1);
    private readonly List<string> _steps = [];
    private readonly CandidatePauses _pauses = new();

    public LearnerTests()
    {
        var value = ByteString.CopyFrom(new byte[SnapshotParts * SimulatedCluster.Options.MessageBytes]);
        var image = new StateImage
        {
            Revision = 1,
            Items =
            {
                new Item
                {
                    Key = "restored",
                    Value = value,
                    Revision = 1,
                },
            },
        };
        var roster = new Roster { Keepers = { _cluster.KeeperOf(0) } };
        var snapshot = new Snapshot
        {
            Index = 1,
            Term = 1,
            Roster = roster,
            Data = image.ToByteString(),
        };
        LogStore.Create(_cluster.Files[0], _cluster.KeeperOf(0).Replica, snapshot);
        _cluster.Replicas[0] = null;
        _cluster.Start(0);
        _cluster.RunUntil(() => _cluster.Leader is not null);
    }

    private string Steps => string.Join(' ', _steps);

    [Fact]
    public void A_learner_is_promoted_only_when_it_has_the_restored_snapshot()
    {
        _cluster.Drops = (_, message) => SimulatedCluster.HasData(message);
        Tend(Limit / 10);
        Assert.Equal("+1 +2", Steps);

        _cluster.Drops = (_, _) => false;
        Tend(Limit / 10);
        Assert.Equal("+1 +2 ^1 ^2", Steps);
    }

    [Fact]
    public void A_learner_that_answers_and_copies_nothing_is_given_up_for_another_node()
    {
        _cluster.Stall(1);
        Tend(Limit * 0.9);
        Assert.Equal("+1 +2", Steps);

        Tend(Limit * 0.2);
        Assert.Equal("+1 +2 -1 +3 ^2 ^3", Steps);
    }

    [Fact]
    public void A_slow_snapshot_transfer_is_not_given_up()
    {
        PassDataEvery(Limit / 4);

        Tend(Limit * 4);

        Assert.Equal("+1 +2 ^1 ^2", Steps);
    }

    [Fact]
    public void A_learner_that_receives_the_snapshot_again_and_again_and_cannot_save_it_is_given_up()
    {
        // The disk has room for the leader's term, and none for the snapshot. The replica starts again after each failed write.
        void FillAndRestart()
        {
            _cluster.Files[1].IsFull |= _cluster.Replicas[1]?.Raft.Log.Term > 0;
            _cluster.Start(1);
        }

        Tend(Limit * 1.2, FillAndRestart);

        Assert.Equal("+1 +2 -1 +3 ^2 ^3", Steps);
    }

    [Fact]
    public void A_learner_that_copies_more_slowly_than_the_store_is_written_is_given_up()
    {
        PassDataEvery(Limit / 100);
        var writes = 0;
        void Write()
        {
            var command = new Command
            {
                Id = ByteString.CopyFromUtf8($"{writes++}"),
                Writes = { new Write { Key = "absent" } },
            };
            if (writes % 5 == 0 && _steps.Count < 3)
                _cluster.Leader!.Ask(_cluster.Now, new Request { Commit = command }, _ => { });
        }

        Tend(Limit * 1.5, Write);

        Assert.StartsWith("+1 +2 -1 +3", Steps, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_was_given_up_is_tried_again_after_the_pause()
    {
        _cluster.Stall(1);
        Tend(Limit * 1.1, freeNodes: 2);
        Assert.Equal("+1 +2 -1 -2", Steps);

        _cluster.Drops = (_, _) => false;
        Tend(CandidatePauses.AfterGivingUp, freeNodes: 2);
        Assert.Equal("+1 +2 -1 -2 +1 +2 ^1 ^2", Steps);
    }

    /// <summary>Makes the link to node 1 slow. Heartbeats still pass.</summary>
    private void PassDataEvery(TimeSpan pause)
    {
        var opensAt = _cluster.Now;
        _cluster.Drops = (to, message) =>
        {
            if (to != 1 || !SimulatedCluster.HasData(message))
                return false;
            if (_cluster.Now < opensAt)
                return true;
            opensAt = _cluster.Now + pause;
            return false;
        };
    }

    /// <summary>Runs the cluster, and changes its roster as <see cref="RosterDriver"/> does.</summary>
    private void Tend(TimeSpan span, Action? eachStep = null, int freeNodes = 3)
    {
        for (var end = _cluster.Now + span; _cluster.Now < end; _cluster.Step())
        {
            eachStep?.Invoke();
            if (_cluster.Leader is { } leader)
                ChangeRoster(leader, freeNodes);
        }
    }

    private void ChangeRoster(Replica leader, int freeNodes)
    {
        var keepers = leader.Describe(_cluster.Now).Keepers;
        var free = Enumerable
            .Range(1, freeNodes)
            .Select(MemberOf)
            .Where(member => keepers.All(it => it.Keeper.Name != member.Name));
        if (KeeperChoice.Next(keepers, _pauses.Filter(free, _cluster.Now), SimulatedCluster.Options) is not { } step)
            return;
        var roster = leader
            .Raft.Log.Roster.Keepers.Where(it => it.Replica != (step.Promote ?? step.Remove)?.Replica)
            .ToList();
        if (step.Add is not null)
            roster.Add(new Keeper(_cluster.KeeperOf((int)step.Add.Id.Low)) { Learner = true });
        if (step.Promote is not null)
            roster.Add(new Keeper(step.Promote) { Learner = false });
        if (step.GivesUp)
            _pauses.Pause(
                MemberOf(_cluster.NodeOf(step.Remove!.Replica)),
                _cluster.Now + CandidatePauses.AfterGivingUp
            );
        if (leader.Raft.TryChangeRoster(_cluster.Now, roster))
            _steps.Add(WordOf(step));
    }

    private static string WordOf(RosterStep step) =>
        step.Add is { } added ? $"+{added.Name}"
        : step.Promote is { } promoted ? $"^{promoted.Name}"
        : $"-{step.Remove!.Name}";

    private static Member MemberOf(int node) =>
        new()
        {
            Id = new NodeId(0, (ulong)node),
            Name = $"{node}",
            Address = default,
            Incarnation = 1,
        };
}
