using Crux.Machines;
using Crux.Store.Discovery;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Tests;

public sealed class BirthTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("crux-").FullName;

    private string BirthPath => Path.Combine(_folder, "info-birth", "flock.birth");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Proposers_that_interrupt_each_other_choose_one_record()
    {
        NodeId[] voters = [.. Enumerable.Range(1, 5).Select(number => new NodeId(0, (ulong)number))];
        for (var seed = 1ul; seed <= 100; seed++)
        {
            var random = new SeededRandom(seed);
            var states = voters.ToDictionary(voter => voter, _ => new BirthState());
            var (proposals, chosen) = (new Proposal?[3], new HashSet<ByteString>());
            for (var step = 0; step < 200; step++)
            {
                var proposer = random.Next(proposals.Length);
                var proposal = proposals[proposer]
                    ?? new Proposal
                    {
                        Ballot = new Ballot { Round = step + random.Next(5), Proposer = (ulong)step },
                    };
                var answers = new Dictionary<NodeId, Agreement>();
                foreach (var voter in voters.Where(_ => random.Next(3) > 0))
                {
                    var next = BirthRules.Accept(states[voter], proposal);
                    answers[voter] = new Agreement
                    {
                        Granted = next is not null,
                        State = states[voter] = next ?? states[voter],
                    };
                }
                proposals[proposer] = null;
                if (BirthRules.IsGranted(answers, voters) && proposal.Value is null)
                    proposals[proposer] = new Proposal(proposal)
                    {
                        Value = BirthRules.Inherited(answers.Values) ?? BirthOf($"{step}"),
                    };
                else if (BirthRules.IsGranted(answers, voters))
                    chosen.Add(proposal.Value.Store);
            }
            Assert.Single(chosen);
        }
    }

    [Fact]
    public void An_acceptor_remembers_its_promise_and_the_chosen_record_over_restarts()
    {
        Assert.True(new BirthStore(BirthPath).Agree(Propose(5, BirthOf("first")), mayHaveData: false).Granted);
        Assert.False(new BirthStore(BirthPath).Agree(Propose(4), mayHaveData: false).Granted);
        Assert.Equal(BirthOf("first"), new BirthStore(BirthPath).Agree(Propose(6), mayHaveData: false).State.Accepted);

        var store = new BirthStore(BirthPath);
        Assert.True(store.Learn(new Location { Birth = BirthOf("first") }) && store.Save());
        store = new BirthStore(BirthPath);
        Assert.False(store.Learn(new Location { Birth = BirthOf("second") }));
        Assert.True(store.HasSeenConflict);
        var answer = store.Agree(Propose(7), mayHaveData: false);
        Assert.Equal((false, BirthOf("first")), (answer.Granted, answer.State.Chosen));
    }

    [Fact]
    public void One_node_with_a_damaged_record_stops_a_birth()
    {
        new BirthStore(BirthPath).Agree(Propose(1), mayHaveData: false);
        File.WriteAllBytes(BirthPath, File.ReadAllBytes(BirthPath)[..^1]);
        var voter = new NodeId(0, 1);
        var answers = new Dictionary<NodeId, Agreement>
        {
            [voter] = new() { Granted = true },
            [new NodeId(0, 2)] = new BirthStore(BirthPath).Agree(Propose(2), mayHaveData: false),
        };

        Assert.False(BirthRules.IsGranted(answers, [voter]));
    }

    private static Birth BirthOf(string id) =>
        new()
        {
            Store = ByteString.CopyFromUtf8(id),
            Roster = new Roster { Keepers = { new Keeper { Replica = 1 } } },
        };

    private static Proposal Propose(long round, Birth? value = null) =>
        new()
        {
            Ballot = new Ballot { Round = round },
            Value = value,
        };
}
