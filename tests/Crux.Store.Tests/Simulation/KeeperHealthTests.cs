using Crux.Machines;
using Crux.Services.Operator;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Tests.Simulation;

public sealed class KeeperHealthTests
{
    private const string AllAnswer = "The store answers from 3 store nodes, and is 0 % full.";

    private readonly SimulatedCluster _cluster = new(new SeededRandom(7));
    private int _writes;

    public KeeperHealthTests() => _cluster.RunFor(TimeSpan.FromSeconds(1));

    private int Follower => (_cluster.NodeOf(_cluster.Leader!.Raft.Self) + 1) % 3;

    private StoreStatus Status => _cluster.Leader!.Describe(_cluster.Now);

    [Fact]
    public void The_doctor_names_a_keeper_that_answers_heartbeats_and_does_not_append()
    {
        _cluster.Stall(Follower);
        Put();

        _cluster.RunFor(TimeSpan.FromSeconds(2));
        Assert.Equal("info", Examine().Code);
        Assert.Contains(
            $"from 2 of 3 store nodes, and is 0 % full. {Follower} is stalled",
            Examine().What,
            StringComparison.Ordinal
        );

        _cluster.RunFor(TimeSpan.FromSeconds(10));
        Assert.Equal("info-keeper-unhealthy", Examine().Code);
        Assert.Contains($"{Follower} is stalled", Examine().What, StringComparison.Ordinal);

        _cluster.Drops = (_, _) => false;
        _cluster.RunFor(TimeSpan.FromSeconds(1));
        Assert.Contains(AllAnswer, Examine().What, StringComparison.Ordinal);
    }

    [Fact]
    public void Keepers_are_healthy_in_an_idle_store_and_under_constant_writes()
    {
        _cluster.RunFor(TimeSpan.FromSeconds(5));
        for (var step = 0; step < 500; step++, _cluster.Step())
        {
            Put();
            Assert.Contains(AllAnswer, Examine().What, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_stall_is_seen_even_if_it_keeps_the_entry_from_being_committed()
    {
        _cluster.Drops = (_, message) => SimulatedCluster.HasData(message);
        Put();

        _cluster.RunFor(TimeSpan.FromSeconds(2));

        Assert.All(Status.Keepers, it => Assert.Equal(0, it.Behind));
        Assert.Equal(2, Status.Keepers.Count(it => KeeperHealth.FaultOf(it) == KeeperFault.Stalled));
    }

    [Theory]
    [InlineData(16, 1500, null)]
    [InlineData(17, 0, KeeperFault.Behind)]
    [InlineData(0, 1501, KeeperFault.Silent)]
    public void The_figures_of_an_older_leader_are_enough_for_a_judgement(
        long behind,
        long silentMs,
        KeeperFault? expected
    ) => Assert.Equal(expected, KeeperHealth.FaultOf(new KeeperStatus { Behind = behind, SilentMs = silentMs }));

    private Finding Examine() => InfoFindings.Of(Status, []).Single();

    private void Put()
    {
        var command = new Command
        {
            Id = ByteString.CopyFromUtf8($"{_writes++}"),
            Writes = { new Write { Key = "absent" } },
        };
        _cluster.Leader!.Ask(_cluster.Now, new Request { Commit = command }, _ => { });
    }
}
