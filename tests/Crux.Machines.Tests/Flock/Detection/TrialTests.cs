using Crux.Machines.Flock.Detection;

namespace Crux.Machines.Tests.Flock.Detection;

/// <summary>A trial lays loss at the door of its subject only where the controls show that it is not the observer's own.</summary>
public sealed class TrialTests
{
    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(10);

    [Theory]
    [InlineData(0, 0, 0.0, "Cleared")]
    [InlineData(0.4, 0.4, 0.0, "Cleared")]
    [InlineData(0, 0.5, 0.0, "Cleared")]
    [InlineData(0.8, 0, 0.0, "Deaf")]
    [InlineData(0.86, 0.3, 0.51, "Deaf")]
    [InlineData(0, 0.8, 0.0, "Mute")]
    [InlineData(0.05, 0.81, 0.1, "Mute")]
    [InlineData(0.45, 0.9, 0.0, "Mute")]
    [InlineData(0, 0.97, 0.0, "Mute")]
    public void It_finds_on_which_way_most_is_lost(double there, double back, double ofControls, string finding) =>
        Assert.Equal(finding, Try(there, back, ofControls).ToString());

    [Fact]
    public void A_deaf_observer_finds_nobody_mute() => Assert.Equal(TrialFinding.Cleared, Try(there: 0, back: 0.8, ofControls: 0.8));

    [Fact]
    public void A_mute_observer_finds_nobody_deaf() => Assert.Equal(TrialFinding.Cleared, Try(there: 0.8, back: 0, ofControls: 0.8));

    /// <summary>Of two, the one's muteness is the other's deafness: only one of them must be found sick.</summary>
    [Fact]
    public void Without_controls_only_the_way_there_counts() =>
        Assert.Equal((TrialFinding.Deaf, TrialFinding.Cleared), (Try(there: 0.8, back: 0, ofControls: null), Try(there: 0, back: 0.8, ofControls: null)));

    [Fact]
    public void Controls_that_answered_at_first_say_nothing_of_the_time_in_which_there_were_none()
    {
        var trial = new Trial(Turn);
        for (var turn = 0u; turn <= 400; turn += 5)
        {
            var asked = Math.Min(turn, 10);
            trial.OnAnswer(turn, (ushort)turn, Instant.Zero + (Turn * turn), asked, new Echo(asked, asked, Unasked: turn - asked));
        }
        Assert.Equal(TrialFinding.Cleared, trial.Finding);
    }

    [Fact]
    public void Answers_that_overtake_each_other_are_not_missing()
    {
        var trial = new Trial(Turn);
        for (var turn = 0u; turn < 100; turn++)
        {
            var number = turn ^ 3;
            trial.OnAnswer(number, (ushort)number, Instant.Zero + (Turn * turn), turn, new Echo(turn, turn));
        }
        Assert.Equal(TrialFinding.Cleared, trial.Finding);
    }

    [Fact]
    public void An_outage_there_and_then_one_back_make_nobody_mute()
    {
        var trial = new Trial(Turn);
        trial.OnAnswer(0, 1, Instant.Zero, 0, default);
        trial.OnAnswer(320, 161, Instant.Zero + (Turn * 320), 320, new Echo(320, 320));
        Assert.Equal(TrialFinding.Open, trial.Finding);
    }

    private static TrialFinding Try(double there, double back, double? ofControls)
    {
        // The subject's count wraps around on the way.
        var (trial, random, heard, controls) = (new Trial(Turn), new SeededRandom(1), (ushort)65_500, default(Echo));
        for (var turn = 0u; trial.Finding == TrialFinding.Open && Turn * turn < Trial.MaxLength; turn++)
        {
            if (ofControls is not null)
                controls = new(controls.Asked + 1, controls.Answered + (random.NextDouble() < ofControls ? 0 : 1));
            if (random.NextDouble() < there)
                continue;
            heard++;
            if (random.NextDouble() >= back)
                trial.OnAnswer(turn, heard, Instant.Zero + (Turn * turn), controls.Answered, controls);
        }
        return trial.Finding;
    }
}
