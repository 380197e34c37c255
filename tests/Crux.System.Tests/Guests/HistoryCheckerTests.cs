namespace Crux.System.Tests.Guests;

public sealed class HistoryCheckerTests
{
    // The read overlaps the second write, so it need not see that. The write "c" was stored, and never acknowledged.
    private const string Sound = """
        log write 1 1.0 1.1 1 a
        log write 1 2.0 2.2 2 b
        log read 1 2.1 2.3 1 -
        log write 2 9.0 9.1 4 d
        """;

    [Theory]
    [InlineData("log read 2 10 11 4 -", "")]
    [InlineData("log write 2 10 11 5 e", "Lost")]
    [InlineData("log write 1 8.9 9.2 4 e", "Lost, Two writers")]
    [InlineData("log read 1 10 11 3 -", "Stale read")]
    [InlineData("log write 1 10 11 3 c", "Stale write")]
    public void A_planted_fault_is_found_in_a_log(string planted, string expected)
    {
        var stored = "abcd".Index().ToDictionary(it => it.Index + 1L, it => $"{it.Item}");
        var findings = HistoryChecker.CheckLog([.. Sound.Split('\n').Append(planted).Select(Operation.Parse)], stored);
        Assert.Equal(expected, string.Join(", ", findings.Select(finding => finding.Split(':')[0])));
    }

    [Theory, InlineData("aabbc", 0), InlineData("aababb", 1)]
    public void A_run_that_is_heard_after_its_successor_is_found(string runs, int expected)
    {
        var beacons = runs.Select(run => new Operation("exclusive", "answer", 1, 0, 0, 0, $"{run}"));
        Assert.Equal(expected, HistoryChecker.CheckExclusive(beacons).Count);
    }
}
