namespace Crux.Overlay.Tests;

public sealed class CoordinatorTests
{
    [Theory]
    [InlineData("+++", 3, true)]
    [InlineData("++-", 3, false)]
    [InlineData("-++", 3, true)]
    [InlineData("++++-", 4, true)]
    [InlineData("+++-", 4, false)]
    [InlineData("+", 2, true)]
    [InlineData("+", 3, false)]
    [InlineData("+-", 2, false)]
    public void A_quorum_spares_its_first_member_only_if_it_survives_or_never_could(
        string health,
        int nodes,
        bool spares
    ) =>
        Assert.Equal(
            spares,
            new Quorum(
                "voters",
                health.Index().ToDictionary(it => $"{it.Index}", it => it.Item == '+'),
                nodes
            ).CanSpare("0")
        );

    [Fact]
    public void A_silent_node_loses_its_turn_and_the_second_one_halts_the_update()
    {
        var (machine, nodes, rollout, now) = (
            new CoordinatorMachine(),
            Nodes(4),
            new OverlayRollout { Phase = OverlayPhase.Running },
            Instant.Zero
        );
        for (var second = 0; second < 600; second++)
        {
            var step = machine.Step(rollout, nodes, "0", [], now += TimeSpan.FromSeconds(1));
            rollout = step.Write ?? rollout;
            nodes.Find(it => it.Id == step.Restart)?.Stage = NodeStage.Unknown;
        }
        Assert.Equal((OverlayPhase.Halted, "2"), (rollout.Phase, rollout.HaltedBy.Id));
        Assert.Equal(2, nodes.Count(it => it.Stage == NodeStage.Ready));
    }

    [Fact]
    public void A_revert_returns_to_the_last_finished_build_and_a_new_order_keeps_the_turn()
    {
        var rollout = new OverlayRollout { Turn = "7" };
        foreach (
            var (build, phase) in new[]
            {
                (1, OverlayPhase.Done),
                (1, OverlayPhase.Running),
                (2, OverlayPhase.Halted),
                (3, OverlayPhase.Done),
                (3, OverlayPhase.Done),
            }
        )
            (rollout = rollout.Supersede(NodeOverlayTests.Signed(NodeOverlayTests.Order(1, build)), [])).Phase = phase;
        Assert.Equal(("fulcrum_1", "7"), (OverlayRules.Read(rollout.Previous)!.Instance, rollout.Turn));
        Assert.Equal(OverlayPhase.Superseded, rollout.History[^2].Phase);
    }

    [Fact]
    public void Seeded_histories_with_faults_restart_one_node_at_a_time_keep_the_quorum_and_are_never_done_falsely()
    {
        var ends = Enumerable.Range(1, 1000).Select(RunHistory).ToHashSet();
        Assert.Equal([OverlayPhase.Halted, OverlayPhase.Done], ends.Order());
    }

    private static List<NodeProgress> Nodes(int count) =>
        [.. Enumerable.Range(0, count).Select(index => new NodeProgress { Id = $"{index}", Stage = NodeStage.Ready })];

    // Each step is a second. Faults end before a turn could time out.
    private static OverlayPhase RunHistory(int seed)
    {
        var random = new Random(seed);
        var (machine, nodes, rollout) = (
            new CoordinatorMachine(),
            Nodes(random.Next(3, 9)),
            new OverlayRollout { Phase = OverlayPhase.Running }
        );
        var (cutOff, leader, keepers) = (new HashSet<string>(), "0", nodes.Take(nodes.Count < 5 ? 3 : 5).ToList());
        for (var second = 0; second < 400 && rollout.Phase is not (OverlayPhase.Done or OverlayPhase.Halted); second++)
        {
            var victim = nodes[random.Next(nodes.Count)].Id;
            if (second >= 50)
                cutOff.Clear();
            else if (random.Next(6) == 0 && !cutOff.Remove(victim))
                cutOff.Add(victim);
            if (random.Next(10) == 0)
                (machine, leader) = (new CoordinatorMachine(), victim);
            if (random.Next(3) == 0)
                nodes
                    .Find(it => it.Stage == NodeStage.Restarting)
                    ?.Stage = random.Next(30) == 0 ? NodeStage.Failed : NodeStage.Done;
            var seen = nodes.ConvertAll(it =>
                cutOff.Contains(it.Id) || (it.Stage == NodeStage.Restarting && random.Next(2) == 0)
                    ? new NodeProgress { Id = it.Id }
                    : it.Clone()
            );
            var step = machine.Step(
                rollout,
                seen,
                leader,
                [new Quorum("keepers", keepers.ToDictionary(it => it.Id, IsUp), nodes.Count)],
                Instant.Zero + TimeSpan.FromSeconds(second)
            );
            if (step is { Write: not null } && step.Restart == leader)
                Assert.True(
                    seen.Count(it => it.Stage == NodeStage.Ready) == 1,
                    $"Seed {seed}: the leader is not the last."
                );
            // The write fails, or the call after it is lost.
            if (random.Next(8) == 0)
                continue;
            rollout = step.Write ?? rollout;
            if (nodes.Find(it => it.Id == step.Restart) is not { } next || random.Next(8) == 0)
                continue;
            Assert.True(nodes.TrueForAll(it => it.Stage != NodeStage.Restarting), $"Seed {seed}: two nodes restart.");
            next.Stage = NodeStage.Restarting;
            Assert.True(
                !keepers.Contains(next) || keepers.Count(IsUp) > keepers.Count / 2,
                $"Seed {seed}: the store nodes have no majority."
            );
        }
        Assert.True(
            rollout.Phase == OverlayPhase.Done == nodes.TrueForAll(it => it.Stage == NodeStage.Done),
            $"Seed {seed}: {rollout.Phase}."
        );
        Assert.True(nodes.Count(it => it.Stage == NodeStage.Failed) <= 1, $"Seed {seed}: it went on after a failure.");
        return rollout.Phase;

        bool IsUp(NodeProgress node) => !cutOff.Contains(node.Id) && node.Stage != NodeStage.Restarting;
    }
}
