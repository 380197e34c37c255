using Crux.Machines;
using Crux.Store.Keepers;
using Crux.Store.Raft;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Tests.Simulation;

public sealed class RaftTests
{
    [Fact]
    public void A_follower_that_was_cut_off_returns_without_an_election()
    {
        var (cluster, leader) = Start(3);
        var term = leader.Raft.Log.Term;
        cluster.Isolate((cluster.NodeOf(leader.Raft.Self) + 1) % 3);
        RunFor(cluster, 200);
        cluster.Heal();
        RunFor(cluster, 50);

        Assert.All(cluster.Replicas[..3], replica =>
            Assert.Equal((term, leader.Raft.Self), (replica!.Raft.Log.Term, replica.Raft.Leader))
        );
    }

    [Fact]
    public void A_leader_that_is_cut_off_answers_no_read_and_steps_down()
    {
        var (cluster, leader) = Start(3);
        cluster.Isolate(cluster.NodeOf(leader.Raft.Self));

        Assert.Equal(ReplyCode.NotLeader, Ask(cluster, leader, new Request { Get = "k" }).Code);
        Assert.NotEqual(RaftRole.Leader, leader.Raft.Role);
    }

    [Fact]
    public void A_wiped_keeper_does_not_help_a_stale_one_to_a_majority()
    {
        var (cluster, leader) = Start(3);
        var first = cluster.NodeOf(leader.Raft.Self);
        var (wiped, stale) = ((first + 1) % 3, (first + 2) % 3);
        cluster.Isolate(stale);
        Assert.True(Ask(cluster, leader, Put("k", 1)).Succeeded);
        cluster.Replicas[first] = null;
        cluster.Wipe(wiped);
        cluster.Start(wiped);
        cluster.Heal();
        RunFor(cluster, 300);
        Assert.Null(cluster.Leader);

        cluster.Start(first);
        cluster.RunUntil(() => cluster.Leader is not null);
        Assert.Single(Ask(cluster, cluster.Leader!, new Request { Get = "k" }).Items);
    }

    [Fact]
    public void An_entry_of_an_earlier_term_is_not_committed_by_counting_replicas()
    {
        var roster = new Roster
        {
            Keepers =
            {
                new Keeper { Replica = 1 },
                new Keeper { Replica = 2 },
                new Keeper { Replica = 3 },
            },
        };
        var log = new RaftLog(
            new LogRecord
            {
                Term = 1,
                Entries =
                {
                    new LogEntry { Index = 1, Term = 1 },
                },
            },
            roster
        );
        var raft = new RaftMachine(1, log, SimulatedCluster.Options, seed: 1, Instant.Zero);
        raft.Tick(raft.NextDeadline);
        long CommitAfter(RaftKind kind, long index)
        {
            raft.Receive(
                Instant.Zero,
                new RaftMessage
                {
                    Kind = kind,
                    From = 2,
                    To = 1,
                    Term = 2,
                    Ok = true,
                    Index = index,
                }
            );
            raft.TakeMessages();
            return raft.Commit;
        }

        Assert.Equal(
            [0, 0, 0, 2],
            [
                CommitAfter(RaftKind.PreVoteReply, 0),
                CommitAfter(RaftKind.VoteReply, 0),
                CommitAfter(RaftKind.AppendReply, 1),
                CommitAfter(RaftKind.AppendReply, 2),
            ]
        );
    }

    [Theory]
    [InlineData(3, 2)]
    [InlineData(1, 0)]
    public void Entries_leave_before_the_leaders_write_unless_that_write_alone_commits_them(
        int voters,
        int earlyMessages
    )
    {
        var (cluster, leader) = Start(voters);
        var keepers = Enumerable
            .Range(0, 3)
            .Select(node => new Keeper(cluster.KeeperOf(node)) { Learner = node >= voters });
        Assert.True(leader.Raft.TryChangeRoster(cluster.Now, keepers));
        Assert.True(Ask(cluster, leader, Put("kept", 1)).Succeeded);
        RunFor(cluster, 50);
        var (node, early, answers) = (cluster.NodeOf(leader.Raft.Self), new List<RaftMessage>(), new List<Reply>());
        leader.Ask(cluster.Now, Put("torn", 1), answers.Add);
        cluster.Files[node].TearsNextWrite = true;

        Assert.Throws<IOException>(() => leader.Flush(cluster.Now, early.AddRange));

        Assert.Empty(answers);
        Assert.Equal(earlyMessages, early.Count);
        Assert.All(early, message => Assert.True(message.Commit < leader.Raft.Log.LastIndex));
        cluster.Replicas[node] = null;
        early.ForEach(message => cluster.Replicas[cluster.NodeOf(message.To)]!.Raft.Receive(cluster.Now, message));
        cluster.Start(node);
        cluster.RunUntil(() => cluster.Leader is not null);
        Assert.Single(Ask(cluster, cluster.Leader!, new Request { Get = "kept" }).Items);
    }

    [Fact]
    public void A_vote_survives_a_restart()
    {
        var cluster = new SimulatedCluster(new SeededRandom(1));
        bool Grants(int candidate)
        {
            var replica = cluster.Replicas[0]!;
            replica.Raft.Receive(
                cluster.Now,
                new RaftMessage
                {
                    Kind = RaftKind.Vote,
                    From = cluster.KeeperOf(candidate).Replica,
                    To = replica.Raft.Self,
                    Term = 1,
                }
            );
            return replica.Flush(cluster.Now).Single(message => message.Kind == RaftKind.VoteReply).Ok;
        }

        Assert.True(Grants(1));
        cluster.Replicas[0] = null;
        cluster.Start(0);
        Assert.False(Grants(2));
    }

    [Fact]
    public void The_roster_changes_by_one_voter_at_a_time()
    {
        var (cluster, leader) = Start(3);
        List<Keeper> Keepers(int count) => [.. Enumerable.Range(0, count).Select(cluster.KeeperOf)];

        Assert.False(leader.Raft.TryChangeRoster(cluster.Now, Keepers(5)));
        Assert.True(leader.Raft.TryChangeRoster(cluster.Now, Keepers(4)));
        Assert.False(leader.Raft.TryChangeRoster(cluster.Now, Keepers(5)));
        cluster.RunUntil(() => leader.Raft.Commit == leader.Raft.Log.LastIndex);
        Assert.True(leader.Raft.TryChangeRoster(cluster.Now, Keepers(5)));
    }

    [Fact]
    public void A_single_keeper_with_a_full_disk_refuses_writes_and_still_serves_reads_after_a_restart()
    {
        var (cluster, leader) = Start(1);
        Assert.True(Ask(cluster, leader, Put("kept", 10)).Succeeded);
        cluster.Files[0].IsFull = true;
        Assert.Equal(ReplyCode.NoSpace, Ask(cluster, leader, Put("large", 100_000)).Code);

        cluster.Replicas[0] = null;
        cluster.Start(0);
        cluster.RunUntil(() => cluster.Leader is not null);
        Assert.Equal(["kept"], Ask(cluster, cluster.Leader!, new Request { List = "" }).Items.Select(item => item.Key));
        cluster.Files[0].IsFull = false;
        Assert.True(Ask(cluster, cluster.Leader!, Put("large", 100_000)).Succeeded);
    }

    [Fact]
    public void A_leader_with_a_full_disk_hands_over_and_the_retry_succeeds()
    {
        var (cluster, leader) = Start(3);
        cluster.Files[cluster.NodeOf(leader.Raft.Self)].IsFull = true;
        Assert.Equal(ReplyCode.NoSpace, Ask(cluster, leader, Put("large", 100_000)).Code);

        cluster.RunUntil(() => cluster.Leader is { } next && next != leader);
        Assert.True(Ask(cluster, cluster.Leader!, Put("large", 100_000)).Succeeded);
    }

    [Fact]
    public void Leadership_does_not_circle_when_all_disks_are_full()
    {
        var (cluster, leader) = Start(3);
        var term = leader.Raft.Log.Term;
        Assert.True(Ask(cluster, leader, Put("small", 1)).Succeeded);
        Array.ForEach(cluster.Files, file => file.IsFull = true);
        for (var step = 0; step < 100; step++, cluster.Step())
            cluster.Leader?.Ask(cluster.Now, Put("large", 100_000), reply => Assert.NotEqual(ReplyCode.Ok, reply.Code));

        Assert.InRange(cluster.Leader!.Raft.Log.Term, term + 1, term + 3);
    }

    private static (SimulatedCluster, Replica) Start(int keepers)
    {
        var cluster = new SimulatedCluster(new SeededRandom(7), keepers);
        RunFor(cluster, 100);
        return (cluster, cluster.Leader!);
    }

    private static void RunFor(SimulatedCluster cluster, int steps) => cluster.RunUntil(() => steps-- == 0);

    private static Request Put(string key, int bytes) =>
        new()
        {
            Commit = new Command
            {
                Id = ByteString.CopyFromUtf8(key),
                Writes =
                {
                    new Write { Key = key, Value = ByteString.CopyFrom(new byte[bytes]) },
                },
            },
        };

    private static Reply Ask(SimulatedCluster cluster, Replica replica, Request request)
    {
        Reply? reply = null;
        replica.Ask(cluster.Now, request, answer => reply = answer);
        cluster.RunUntil(() => reply is not null);
        return reply!;
    }
}
