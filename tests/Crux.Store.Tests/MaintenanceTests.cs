using Crux.Machines;
using Crux.Store.Keepers;
using Crux.Store.Recovery;
using Crux.Store.State;
using Crux.Store.Storage;
using Crux.Store.Tests.Simulation;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Tests;

public sealed class MaintenanceTests
{
    // Each letter is a node, and the first voter leads. Silent ones are briefly away, and gone ones for too long.
    [Theory]
    [InlineData("abc", "abd", "de", "", "", "+d ^d -c")]
    [InlineData("abc", "abcde", "de", "", "", "+d ^d +e ^e")]
    [InlineData("abc", "c", "", "", "", "-b -a")]
    [InlineData("abc", "ab", "d", "c", "", "-c")]
    [InlineData("abc", "ab", "d", "b", "", "")]
    [InlineData("abc", "abc", "d", "", "c", "+d ^d -c")]
    [InlineData("abd", "abc", "e", "", "", "")]
    public void The_roster_follows_the_operators_choice_without_losing_its_majority(
        string voters,
        string chosen,
        string free,
        string silent,
        string gone,
        string expected
    )
    {
        static NodeId IdOf(char name) => new(0, name);
        KeeperStatus StatusOf(char name) =>
            new()
            {
                Keeper = new()
                {
                    Name = $"{name}",
                    Node = ByteString.CopyFrom(IdOf(name).ToArray()),
                    Learner = !voters.Contains(name),
                },
                Leads = name == voters[0],
                SilentMs =
                    gone.Contains(name) ? 61_000
                    : silent.Contains(name) ? 5000
                    : 0,
            };
        var (keepers, steps) = (voters.Select(StatusOf).ToList(), new List<string>());
        List<Member> Candidates() =>
            [
                .. (free + voters)
                    .Except([.. silent, .. gone, .. keepers.Select(it => it.Keeper.Name[0])])
                    .Select(it => new Member
                    {
                        Id = IdOf(it),
                        Name = $"{it}",
                        Address = default,
                        Incarnation = 1,
                    }),
            ];

        while (
            steps.Count < 20
            && KeeperChoice.Toward(chosen.Select(IdOf).ToHashSet(), keepers, Candidates(), new GroupInfoOptions())
                is { } step
        )
        {
            steps.Add(
                step.Add is { } added ? $"+{added.Name}"
                : step.Promote is { } promoted ? $"^{promoted.Name}"
                : $"-{step.Remove!.Name}"
            );
            keepers.AddRange((step.Add?.Name ?? "").Select(StatusOf));
            step.Promote?.Learner = false;
            keepers.RemoveAll(it => it.Keeper.Name == step.Remove?.Name);
        }

        Assert.Equal(expected, string.Join(' ', steps));
    }

    [Fact]
    public void A_running_keeper_finds_and_repairs_a_flipped_bit_anywhere_in_its_log()
    {
        var random = new SeededRandom(3);
        var cluster = new SimulatedCluster(random);
        cluster.RunUntil(() => cluster.Leader is not null);
        for (var round = 0; round < 200; round++)
        {
            var (replica, file) = (cluster.Replicas[round % 3]!, cluster.Files[round % 3]);
            cluster.Leader!.Ask(cluster.Now, new Request { Commit = Put(round, ByteString.Empty) }, _ => { });
            cluster.Step();
            Assert.Null(replica.Repair());
            var before = LogStore.Open(file)!.Value.Saved;

            file.Content![random.Next(file.Content.AsSpan().LastIndexOfAnyExcept((byte)0) + 1)] ^= (byte)(
                1 << random.Next(8)
            );

            Assert.NotNull(replica.Repair());
            var after = LogStore.Open(file)!.Value.Saved;
            Assert.Equal(
                (before.Term, before.Vote, before.Snapshot.Data),
                (after.Term, after.Vote, after.Snapshot.Data)
            );
            Assert.Equal(before.Entries, after.Entries);
        }
    }

    [Fact]
    public void The_doctor_warns_before_applications_are_refused_and_the_operator_can_still_write()
    {
        var (state, value, index) = (
            new InfoState(ByteString.Empty, 0),
            ByteString.CopyFrom(new byte[InfoLimits.MaxValueBytes]),
            0
        );
        List<string> findings = [];
        while (state.Apply(++index, new Command(Put(index, value)) { ByApplication = true }).Succeeded)
            findings.Add(InfoFindings.Of(new StoreStatus { SizeBytes = state.SizeBytes }, []).Single().Code);

        Assert.Equal(
            [("info", 79), ("info-size", 16)],
            findings.CountBy(code => code).Select(count => (count.Key, count.Value))
        );
        Assert.True(state.Apply(++index, Put(index, value)).Succeeded);
    }

    [Fact]
    public void A_backup_with_a_flipped_bit_or_a_missing_end_is_refused()
    {
        var backup = new Backup
        {
            FlockId = "tests/mill",
            Revision = 7,
            Items =
            {
                new Item
                {
                    Key = "a",
                    Value = ByteString.CopyFromUtf8("b"),
                    Revision = 7,
                },
            },
        };
        var (intact, random) = (BackupCodec.Write(backup), new Random(4));
        Assert.Equal(backup, BackupCodec.Read(intact));
        for (var at = 0; at < intact.Length; at++)
        {
            byte[] damaged = [.. intact];
            damaged[at] ^= (byte)(1 << random.Next(8));
            Assert.Throws<InvalidDataException>(() => BackupCodec.Read(damaged));
            Assert.Throws<InvalidDataException>(() => BackupCodec.Read(intact.AsSpan(0, at)));
        }
    }

    private static Command Put(int number, ByteString value) =>
        new()
        {
            Id = ByteString.CopyFromUtf8($"{number}"),
            Writes =
            {
                new Write { Key = $"k{number}", Value = value },
            },
        };
}
