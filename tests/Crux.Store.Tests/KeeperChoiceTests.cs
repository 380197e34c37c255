using Crux.Store.Keepers;
using Crux.Store.Wire;

namespace Crux.Store.Tests;

public sealed class KeeperChoiceTests
{
    // A name's letter is its rack. The first keeper leads; '?' marks one that is briefly silent, and '!' one that is silent for too long.
    [Theory]
    [InlineData("a1", "a2", "")]
    [InlineData("a1", "a2 a3 b1", "+b1 +a2 ^b1 ^a2")]
    [InlineData("a1 b1 c1", "a2 a3 b2", "+a2 +b2 ^a2 ^b2")]
    [InlineData("a1 a2 a3?", "a4", "")]
    [InlineData("a1 a2 a3!", "a4", "+a4 ^a4 -a3")]
    [InlineData("a1 a2 a3!", "", "")]
    [InlineData("a1 a2 a3 a4! a5!", "", "-a4 -a5")]
    [InlineData("a1 a2 a3", "b1", "+b1 ^b1 -a2")]
    [InlineData("a1 a2 b1", "b2", "")]
    public void The_roster_reaches_its_size_and_spread_step_by_step(string voters, string free, string expected)
    {
        var keepers = voters
            .Split(' ')
            .Select(
                (word, index) =>
                    Status(
                        word[..2],
                        leads: index == 0,
                        silentMs: word[^1] switch
                        {
                            '!' => 61_000,
                            '?' => 59_000,
                            _ => 0,
                        }
                    )
            )
            .ToList();
        var nodes = free.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Concat(keepers.Where(it => it.SilentMs == 0).Select(it => it.Keeper.Name))
            .ToList();
        List<Member> Candidates() =>
            [
                .. nodes
                    .Except(keepers.Select(it => it.Keeper.Name))
                    .Select(name => new Member
                    {
                        Id = default,
                        Name = name,
                        Rack = name[..1],
                        Address = default,
                        Incarnation = 1,
                    }),
            ];
        var steps = new List<string>();

        while (steps.Count < 20 && KeeperChoice.Next(keepers, Candidates(), new GroupInfoOptions()) is { } step)
        {
            steps.Add(
                step.Add is { } added ? $"+{added.Name}"
                : step.Promote is { } promoted ? $"^{promoted.Name}"
                : $"-{step.Remove!.Name}"
            );
            if (step.Add is not null)
                keepers.Add(Status(step.Add.Name, learner: true));
            step.Promote?.Learner = false;
            keepers.RemoveAll(it => it.Keeper.Name == step.Remove?.Name);
        }

        Assert.Equal(expected, string.Join(' ', steps));
    }

    [Fact]
    public void A_learner_that_is_behind_is_not_promoted()
    {
        var learner = Status("a4", learner: true);
        learner.Behind = 1000;

        Assert.Null(
            KeeperChoice.Next(
                [Status("a1", leads: true), Status("a2"), Status("a3", silentMs: 61_000), learner],
                [],
                new GroupInfoOptions()
            )
        );
    }

    [Fact]
    public void A_chosen_learner_that_does_not_catch_up_is_given_up_too()
    {
        var learner = Status("a2", learner: true);
        learner.Copying = true;
        HashSet<NodeId> chosen = [default];
        RosterStep? Next() =>
            KeeperChoice.Toward(chosen, [Status("a1", leads: true), learner], [], new GroupInfoOptions());
        Assert.Null(Next());

        learner.LaggingMs = 61_000;

        Assert.Equal(new RosterStep(Remove: learner.Keeper) { GivesUp = true }, Next());
    }

    private static KeeperStatus Status(string name, bool leads = false, bool learner = false, long silentMs = 0) =>
        new()
        {
            Keeper = new Keeper
            {
                Name = name,
                Rack = name[..1],
                Learner = learner,
            },
            Leads = leads,
            SilentMs = silentMs,
        };
}
