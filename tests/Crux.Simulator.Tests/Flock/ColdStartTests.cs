namespace Crux.Simulator.Tests.Flock;

[Trait("Length", "Long")]
public sealed class ColdStartTests
{
    public static TheoryData<int, double> SizesAndLosses => new MatrixTheoryData<int, double>([1, 2, 3, 5, 16], [0, 0.05, 0.20]);

    [Theory]
    [MemberData(nameof(SizesAndLosses))]
    public void Small_flocks_of_every_size_find_themselves(int nodes, double loss)
    {
        // Two who miss each other in every fast sweep, one pair in a hundred at this loss, go on slowly: 4 addresses a second.
        var within = Span(loss > 0.1 ? 300 : 30);
        for (var seed = 1UL; seed <= 20; seed++)
        {
            using var story = Scenario.Of(seed, nodes, new() { Loss = loss, Duplication = 0.02, Reordering = 0.05 });
            // Broken once, by seed 15 of three nodes at 20 % loss: two claimed at the same moment, all followed the first, and the second was elected.
            story.PowerOn(over: Span(0.5)).UntilRest("one view", within).StaysAtRest(Span(20));
        }
    }

    [Theory]
    [InlineData(1, 0.01, 8)]
    [InlineData(2, 0.01, 8)]
    [InlineData(3, 0.20, 20)]
    [InlineData(4, 0.20, 20)]
    public void A_hundred_nodes_powered_on_over_two_seconds_become_one_flock(ulong seed, double loss, double within)
    {
        using var story = Scenario.Of(seed, 100, new() { Loss = loss, Duplication = 0.01, Reordering = 0.02 });
        story.PowerOn(over: Span(2)).UntilRest("one view", Span(within)).StaysAtRest(Span(20));
        TestContext.Current.SendDiagnosticMessage(story.ToString());
    }

    [Fact]
    public void Real_encryption_and_simulated_tell_the_same_kind_of_story()
    {
        var options = new SimulationOptions { Seed = 5, Ciphers = new Machines.Flock.Keys.AesFrameCipherSource() };
        using var story = Scenario.Of(options, 16);
        story.PowerOn(over: Span(0.5)).UntilRest("one view", Span(20)).StaysAtRest(Span(5));
    }

    /// <summary>Broken once: it waited a quarter of a second to see how large its view would become, in a flock that had long been settled.</summary>
    [Fact]
    public void The_last_of_sixty_knows_everybody_in_a_fifth_of_a_second_and_everybody_knows_it()
    {
        for (var seed = 1UL; seed <= 3; seed++)
        {
            using var story = Scenario.Of(seed, 60);
            story.PowerOn(Span(2), [.. Enumerable.Range(0, 59)]).UntilRest("59 together", Span(20)).Run(Span(3)).PowerOn(Span(0.001), 59)
                .Until("all 60 named everywhere", () => Enumerable.Range(0, 60).Any(node => story.World.ViewOf(node)?.Members.Length != 60) ? "somebody is not" : null, Span(0.2));
        }
    }

    private static TimeSpan Span(double seconds) => TimeSpan.FromSeconds(seconds);
}
