using Crux.Bench;
using Crux.Bench.Flock;

namespace Crux.Simulator.Tests.Bench;

/// <summary>What the flock's bench says of the runs that it has.</summary>
public sealed class ReportTests : IDisposable
{
    private const string WallTime = "wall time of a cold start, 10k", View = "full view, cold-10k";

    private readonly string _folder = Directory.CreateTempSubdirectory("crux-report").FullName;
    private readonly SortedDictionary<string, Batch> _batches = Targets.Batches();
    private readonly Batch _cold;

    public ReportTests() => _cold = _batches["cold-10k 10000 0.01"];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory, InlineData(40, "**no**, formerly"), InlineData(20, "yes, formerly")]
    public void Real_time_that_only_former_code_took_is_shown_as_such(double seconds, string held)
    {
        Add(Seeds(30), run => run with { RanUnder = "former", Figures = Figures(seconds) });
        Assert.Equal($"30 of 30 | 0 | {held}", Row(WallTime));
        Assert.EndsWith("| yes", Row(View), StringComparison.Ordinal);
    }

    [Fact]
    public void Real_time_of_former_code_counts_no_more_once_this_code_has_its_own()
    {
        Add(Seeds(30), run => run with { RanUnder = "former", Figures = Figures(40) });
        Add([31], run => run with { Figures = Figures(20) });
        Assert.StartsWith("1 of 30", Row(WallTime), StringComparison.Ordinal);
        Assert.EndsWith("| so far", Row(WallTime), StringComparison.Ordinal);
    }

    /// <summary>Only the machine that wrote the report was named, above times that another had taken.</summary>
    [Fact]
    public void Real_time_names_the_machines_that_took_it()
    {
        Add([1, 2], run => run with { Figures = Figures(40), RanOn = "2 x Abacus" });
        Assert.Contains("worst 40 s, on 2 x Abacus |", Text(), StringComparison.Ordinal);
        Add([3], run => run);
        Assert.Contains("worst 40 s, on 2 x Abacus and a machine that was not noted |", Text(), StringComparison.Ordinal);
        Assert.Single(Text().Split('\n'), line => line.Contains("Abacus", StringComparison.Ordinal));
    }

    [Fact]
    public void Real_time_says_what_a_hypervisor_took_of_it()
    {
        var stolen = ProcessorTimes.Parse("cpu  400 0 30 100 0 0 10 260 50 0").StolenPercentSince(ProcessorTimes.Parse("cpu  300 0 20 100 0 0 0 180 0 0"));
        Add([1], run => run with { WallSeconds = 60, Figures = Figures(60), StolenPercent = stolen });
        Add([2], run => run with { WallSeconds = 28, Figures = Figures(28), StolenPercent = 2 });
        Add([3], run => run with { WallSeconds = 55, Figures = Figures(55), StolenPercent = 45 });
        Assert.Contains("; steal time 2 to 45 %, 40 % in the slowest |", Text(), StringComparison.Ordinal);
    }

    /// <summary>These tests run in the gaps of the system's, which allow a busy machine twice the time.</summary>
    [Fact]
    public void Work_of_low_priority_does_not_make_a_machine_busy() =>
        Assert.Equal(0.25, ProcessorTimes.Parse("cpu  20 70 5 5 0 0 0 0 0 0").BusySince(ProcessorTimes.Parse("cpu  0 0 0 0 0 0 0 0 0 0")));

    /// <summary>A run that takes too long is given up and leaves no line: thirty others were as good as the promised ones.</summary>
    [Fact]
    public void A_promise_about_thirty_seeds_holds_when_those_very_thirty_ran()
    {
        Add(Seeds(31).Where(seed => seed != 7), run => run);
        Assert.Equal("30 of 30 | 0 | so far", Row(View));
        _cold.Taken.UnionWith(Open().Of(_cold).Select(run => run.Seed));
        Assert.True(_cold.IsOpen(SeedRange.All));
        Assert.Equal(7UL, _cold.TakeSeed(SeedRange.All));
        Assert.False(_cold.IsOpen(SeedRange.All));
        Add([7], run => run);
        Assert.Equal("31 of 30 | 0 | yes", Row(View));
    }

    [Fact]
    public void A_sweep_says_how_many_of_its_runs_never_had_the_full_view()
    {
        var sweep = Sweep.All.Single(sweep => sweep.Name == "loss");
        var batch = sweep.BatchOf(0.4, 1000);
        Add(Seeds(5), run => run with { Code = batch.Code, Batch = batch.Key, Figures = new() { ["full view"] = run.Seed > 3 ? null : run.Seed, ["cold bytes"] = 9 } });
        Assert.Contains("| 0.4 | 2.00 s | 3.00 s; never in 2 | 9 | 5 | 0 |", Text(), StringComparison.Ordinal);
    }

    [Theory, InlineData(true, 1), InlineData(false, 0)]
    public void A_line_says_how_many_of_its_runs_are_adopted_and_how_many_of_those_this_very_code_ran_again(bool byThisCode, int again)
    {
        Add(Seeds(2), run => run with { Code = run.Code.Replace(CodeIdentity.OfSources, "former", StringComparison.Ordinal) });
        string[] sample = ["cold-10k 10000 0.01 seed 1", "steady 1000 0.01 seed 2"];
        Open().Adopt(new CarryOver("former", CodeIdentity.OfSources, 2, sample, [], [], byThisCode ? CodeIdentity.OfSources : "between"), Open().FormerOf(_cold, "former"));
        Add([3], run => run);
        Assert.Equal($"3 of 30 (2 adopted, {again} ran again) | 0 | so far", Row(View));
        Add(Seeds(2), run => run);
        Assert.Equal("3 of 30 | 0 | so far", Row(View));
    }

    [Theory]
    [InlineData("rest: at the end node3 reaches 9 of 10 nodes", "**no**")]
    [InlineData("leaderChanges: 2, expected at most 1", "**no**")]
    [InlineData("line 12: not keys within 30 s: 100 nodes have no keys in use", "**no**")]
    [InlineData("provisionalLeader: 2.60 s, expected within 2.5 s", "yes")]
    public void A_time_holds_only_where_what_it_led_to_has_lasted(string failure, string held)
    {
        Add(Seeds(30), run => run.Seed == 7 ? run with { Failed = [failure] } : run);
        Assert.EndsWith($"| {held}", Row(View), StringComparison.Ordinal);
    }

    private static IEnumerable<ulong> Seeds(int count) => Enumerable.Range(1, count).Select(seed => (ulong)seed);

    private static SortedDictionary<string, double?> Figures(double all)
    {
        var figures = new SortedDictionary<string, double?>(StringComparer.Ordinal);
        foreach (var target in Targets.All)
            figures[target.What] = target.IsRealTime ? all : 1;
        return figures;
    }

    private Ledger Open() => new(Path.Combine(_folder, "flock-runs.jsonl"), CodeIdentity.OfSources);

    private void Add(IEnumerable<ulong> seeds, Func<SavedRun, SavedRun> change)
    {
        var ledger = Open();
        foreach (var seed in seeds)
            ledger.Add(change(new SavedRun(_cold.Code, _cold.Key, seed, 0.1, 80, Figures(1), [], [], $"trace of {seed}", Checkers: CodeIdentity.OfCheckers)));
    }

    // What stands behind the figures.
    private string Row(string what)
    {
        var row = Text().Split('\n').Single(line => line.StartsWith($"| {what} |", StringComparison.Ordinal));
        return string.Join(" | ", row.Trim(' ', '|').Split(" | ")[3..]);
    }

    private string Text()
    {
        new Report(_folder, "a machine", 1000, _batches, Open()).Write();
        return File.ReadAllText(Path.Combine(_folder, "flock.md"));
    }
}
