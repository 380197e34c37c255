using Crux.Machines.Registry;

namespace Crux.Machines.Tests.Registry;

/// <summary>In a flock of thousands a view names few of its members: who is not named is not gone.</summary>
public sealed class PartialViewTests
{
    private const int Size = 5_000;

    private static readonly Instant Start = new(TimeSpan.TicksPerHour);
    private static readonly GroupToken Token = new(1, 1, 0);

    private readonly StewardOutbox _outbox = new();

    /// <summary>It was ready as soon as those had spoken whom it could name, and said of all the rest that they ran nothing.</summary>
    [Fact]
    public void A_new_steward_waits_for_members_that_it_cannot_name_and_as_long_as_all_of_them_take()
    {
        var options = new StewardOptions();
        var steward = new StewardMachine(Start, View(1), options);
        Attend(steward, 1);
        Assert.Equal((StewardPhase.Rebuilding, Size), (steward.Phase, steward.Standing.Expected));
        steward.Tick(Start + options.RebuildLimit + (options.RebuildLimitPerMember * (Size - 1)), _outbox);
        Assert.Equal(StewardPhase.Rebuilding, steward.Phase);

        steward.See(Start, View(1) with { UnnamedUnreachable = Size - 1 }, _outbox);
        Assert.Equal(StewardPhase.Ready, steward.Phase);
    }

    /// <summary>It dropped them, and the history had an outage of each.</summary>
    [Fact]
    public void What_was_inherited_of_members_without_a_name_stays_until_their_time_is_over()
    {
        var steward = new StewardMachine(Start, View(1, 4) with { ShutOut = [Group.Id(5)] }, new StewardOptions(), new([.. Enumerable.Range(2, 4).Select(node => Group.Entry(node, "web1_1"))]));
        steward.See(Start, View(1, 2), _outbox);
        Assert.Equal([Group.Id(2), Group.Id(3)], steward.Entries.Select(entry => entry.Node));
        Assert.Contains(Group.Id(3), steward.State.Unheard);

        steward.Tick(Start + TimeSpan.FromMinutes(1), _outbox);
        Assert.Equal([Group.Id(2)], steward.Entries.Select(entry => entry.Node));
        // Only of whom it saw go does it say that: others may know the late one, and call it.
        Assert.Equal([Group.Id(4)], _outbox.News.Select(news => news.Entry.Node));
    }

    /// <summary>It gave them a millisecond each, a handshake takes several, and so it dropped what most of them ran. Here a lull is 8 s, and the end 253 s.</summary>
    [Theory]
    [InlineData(10, true, 58)]
    [InlineData(50, true, 253)]
    [InlineData(10, false, 13)]
    public void What_was_inherited_stays_while_new_reeves_keep_coming_and_not_for_ever(int comings, bool areNew, int keptSeconds)
    {
        var steward = new StewardMachine(Start, View([.. Enumerable.Range(1, 50)]), new StewardOptions(), new([Group.Entry(99, "web1_1")]));
        for (var second = 1; second <= keptSeconds; second++)
        {
            Assert.Single(steward.Entries);
            if (second % 5 == 0 && second / 5 <= comings)
                Attend(steward, areNew ? second / 5 : 1, TimeSpan.FromSeconds(second));
            steward.Tick(Start + TimeSpan.FromSeconds(second), _outbox);
        }
        Assert.Empty(steward.Entries);
    }

    /// <summary>It said that there was nothing, and that this was all.</summary>
    [Theory, InlineData(true), InlineData(false)]
    public void An_answer_is_not_complete_while_the_key_of_an_instance_s_node_may_still_come(bool isMember)
    {
        var (reeve, outbox) = (new ReeveMachine(Start, 1, View(1), new ReeveOptions()), new ReeveOutbox());
        Assert.True(reeve.Ask(Start, Selector.Parse("web1"), outbox));
        reeve.Attach(Start, outbox);
        reeve.Take(Start, new StandingPush(Token, StewardPhase.Ready, Size, Size), outbox);
        reeve.Take(Start, new UpdatePush(Token, 1) { Upserts = [Group.Entry(2, "web1_1")], Complete = true, Apis = ["web1"] }, outbox);
        Assert.Equal((false, StewardPhase.Rebuilding), (outbox.Answers[^1].Answer!.IsComplete, outbox.Answers[^1].Answer!.Steward));

        reeve.See(Start, isMember ? View(1, 2) : View(1) with { Size = 1 }, outbox);
        Assert.Equal((true, isMember ? 1 : 0), (outbox.Answers[^1].Answer!.IsComplete, outbox.Answers[^1].Answer!.Ranked.Offered.Length));
    }

    /// <summary>They went with its old record, and nobody fetched the name of the new one: that is done for nodes that have entries.</summary>
    [Fact]
    public void What_a_node_runs_at_its_new_address_outlasts_the_record_of_its_old_one()
    {
        var (reeve, outbox) = (new ReeveMachine(Start, 1, View(1, 2), new ReeveOptions()), new ReeveOutbox());
        Assert.True(reeve.Ask(Start, Selector.Parse("web1"), outbox));
        reeve.Attach(Start, outbox);
        var moved = Group.Entry(2, "web1_1", "new") with { Address = Group.Node(9).Address };
        reeve.Take(Start, new UpdatePush(Token, 1) { Upserts = [Group.Entry(2, "web1_1", "old"), moved] }, outbox);

        reeve.See(Start, View(1), outbox);
        Assert.Equal([moved], reeve.Known);
        Assert.Empty(outbox.Answers[^1].Answer!.Ranked.Offered);
        reeve.See(Start, View(1, 2), outbox);
        Assert.Single(outbox.Answers[^1].Answer!.Ranked.Offered);
    }

    private static GroupSnapshot View(params int[] named) => Group.Of([.. named.Select(number => Group.Node(number))]) with { Size = Size, Leader = Group.Id(1), Token = Token };

    private void Attend(StewardMachine steward, int number, TimeSpan after = default)
    {
        Assert.True(steward.Open(Start + after, (ulong)number, Group.Id(number), _outbox));
        steward.Receive(Start + after, (ulong)number, new SnapshotReport([], 0), _outbox);
    }
}
