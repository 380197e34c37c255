using Crux.Bench.Flock;
using Crux.Simulator.Scenarios;

namespace Crux.Simulator.Tests.Bench;

/// <summary>What the flock's bench keeps from one bench to the next.</summary>
public sealed class LedgerTests : IDisposable
{
    private const string Settled = "full view";

    private readonly string _path = Path.Combine(Directory.CreateTempSubdirectory("crux-ledger").FullName, "runs.jsonl");
    private readonly Batch _batch = new(
        "few 8 0", ScenarioLibrary.Read("cold-1k") with { Nodes = 8, Expect = new Expectations() }, 5, new(StringComparer.Ordinal) { [Settled] = run => run.FullViewSeconds });
    private readonly List<string> _told = [];

    public void Dispose() => Directory.Delete(Path.GetDirectoryName(_path)!, recursive: true);

    [Fact]
    public void Runs_of_this_code_are_there_after_the_next_start_and_those_of_a_changed_scenario_are_not()
    {
        var ledger = Open();
        ledger.Add(Run(1));
        ledger.Add(Run(2) with { Code = CodeIdentity.OfSources + "-00000000" });
        File.AppendAllText(_path, "{\"code\":\"half a li");
        Assert.Equal([1UL], Open().Of(_batch).Select(run => run.Seed));
        Assert.Empty(Open().Former);
    }

    /// <summary>A new key of steps once orphaned days of runs. Where this fails though the file is as it was, the ledger has to be given the new names.</summary>
    [Fact]
    public void A_scenario_keeps_the_name_that_its_runs_bear() =>
        Assert.EndsWith("-3161e38e", CodeIdentity.Of(ScenarioLibrary.Read("keys-day")), StringComparison.Ordinal);

    [Fact]
    public void A_run_whose_time_is_over_before_it_begins_leaves_nothing_to_keep() =>
        Assert.Null(_batch.Run(1, 1, TimeSpan.FromSeconds(-1), TestContext.Current.CancellationToken));

    [Fact]
    public void A_run_is_kept_with_the_processors_that_it_ran_on()
    {
        Open().Add(_batch.Run(1, 1, TimeSpan.FromHours(1), TestContext.Current.CancellationToken)!);
        Assert.StartsWith($"{Environment.ProcessorCount} x ", Assert.Single(Open().Of(_batch)).RanOn, StringComparison.Ordinal);
    }

    [Fact]
    public void Runs_of_former_code_wait_to_be_carried_over_and_do_not_count_until_then()
    {
        Former(1, 2);
        Assert.Empty(Open().Of(_batch));
        Assert.Equal(["former"], Open().Former);
        Assert.True(Carry(Open(), Run));
        Assert.Equal(["former", "former"], Open().Of(_batch).Select(run => run.RanUnder));
        var line = Assert.Single(Open().Carried);
        Assert.Equal(("former", 2, 2), (line.Carried, line.Runs, line.Sample.Count));
    }

    [Theory, InlineData("trace"), InlineData("figure"), InlineData("breach")]
    public void One_run_that_is_not_the_same_keeps_all_of_its_scenario_where_they_are(string what)
    {
        Former(1, 2);
        Assert.False(Carry(Open(), seed => seed == 1 ? Run(seed) : what switch
        {
            "trace" => Run(seed) with { Trace = "another" },
            "figure" => Run(seed) with { Figures = new() { [Settled] = 0.31 } },
            _ => Run(seed) with { Broken = ["OneView"] },
        }));
        Assert.Contains("Nothing is carried over", _told[^1], StringComparison.Ordinal);
        // Nor the next time, when all that runs again would be the same.
        Assert.False(Carry(Open(), Run));
        Assert.Null(Assert.Single(Open().Of(_batch)).RanUnder);
    }

    [Fact]
    public void A_scenario_of_which_one_run_ends_no_more_is_not_carried_over()
    {
        Former(1, 2);
        Assert.False(Carry(Open(), seed => seed == 1 ? Run(seed) : null));
        Assert.Equal(2, Open().FormerOf(_batch, "former").Count);
    }

    [Fact]
    public void What_was_adopted_without_a_look_waits_again_once_another_scenario_turns_out_to_have_changed()
    {
        var large = new Batch("large 8 0", _batch.Scenario, 5, []);
        Former(1);
        Open("former").Add(Run(1) with { Code = Code("former"), Batch = large.Key, WallSeconds = 3_600 });
        new Succession([_batch, large], Open(), "former", CodeIdentity.OfSources, TimeSpan.FromMinutes(1)).Carry((_, seed, _) => Run(seed), _told.Add);
        Assert.Single(Open().Of(large));
        Open().Withdraw(_batch.Key);
        Assert.Empty(Open().Of(large));
        Assert.Single(Open().FormerOf(large, "former"));
        Assert.True(Open().Differs("former"));
    }

    [Fact]
    public void Scenarios_that_came_out_the_same_are_carried_over_beside_one_that_did_not()
    {
        var other = new Batch("other 8 0", _batch.Scenario, 5, new(StringComparer.Ordinal) { [Settled] = run => run.FullViewSeconds });
        var large = new Batch("large 8 0", _batch.Scenario, 5, new(StringComparer.Ordinal) { [Settled] = run => run.FullViewSeconds });
        Former(1, 2);
        Open("former").Add(Run(1) with { Code = Code("former"), Batch = other.Key });
        Open("former").Add(Run(1) with { Code = Code("former"), Batch = large.Key, WallSeconds = 3_600 });
        Assert.True(new Succession([_batch, other, large], Open(), "former", CodeIdentity.OfSources, TimeSpan.FromMinutes(1)).Carry(
            (batch, seed, _) => Run(seed) with { Batch = batch.Key, Trace = batch == other ? "another" : $"trace of {seed}" }, _told.Add));
        Assert.Equal(2, Open().Of(_batch).Count);
        Assert.Equal("another", Assert.Single(Open().Of(other)).Trace);
        // Nobody looked at it, and since one has changed it may have.
        Assert.Empty(Open().Of(large));
        Assert.Single(Open().FormerOf(large, "former"));
        Assert.Empty(Open().FormerOf(other, "former"));
        Assert.Equal("Not carried over: other 8 0, large 8 0.", _told[^1]);
    }

    /// <summary>The second time nothing was known of the difference that the first had found, and what nobody had looked at was adopted.</summary>
    [Fact]
    public void After_one_difference_only_scenarios_that_were_looked_at_are_carried_over_the_next_time_too()
    {
        Batch[] all = [.. ((string[])["same", "other", "large", "larger"]).Select(name => new Batch($"{name} 8 0", _batch.Scenario, 5, new(StringComparer.Ordinal) { [Settled] = run => run.FullViewSeconds }))];
        foreach (var batch in all)
            Open("former").Add(Run(1) with { Code = Code("former"), Batch = batch.Key });
        foreach (var inTime in (string[][])[["same 8 0", "other 8 0"], ["large 8 0"]])
        {
            Assert.True(new Succession(all, Open(), "former", CodeIdentity.OfSources, TimeSpan.FromMinutes(1)).Carry(
                (batch, seed, _) => inTime.Contains(batch.Key) ? Run(seed) with { Batch = batch.Key, Trace = batch == all[1] ? "another" : $"trace of {seed}" } : null, _told.Add));
        }
        Assert.Equal([1, 0, 1, 0], all.Select(batch => Open().Of(batch).Count(run => run.RanUnder is not null)));
        Assert.Single(Open().FormerOf(all[3], "former"));
    }

    /// <summary>Whoever ran the changed scenarios first left no difference to be found, and what nobody had looked at was adopted.</summary>
    [Theory, InlineData("trace of 1", 1), InlineData("another", 0)]
    public void A_difference_among_the_runs_of_this_code_itself_counts_too(string trace, int adopted)
    {
        var large = new Batch("large 8 0", _batch.Scenario, 5, new(StringComparer.Ordinal) { [Settled] = run => run.FullViewSeconds });
        Former(1);
        Open("former").Add(Run(1) with { Code = Code("former"), Batch = "other 8 0" });
        Open("former").Add(Run(1) with { Code = Code("former"), Batch = large.Key, WallSeconds = 3_600 });
        Open().Add(Run(1) with { Batch = "other 8 0", Trace = trace });
        Assert.True(new Succession([_batch, large], Open(), "former", CodeIdentity.OfSources, TimeSpan.FromMinutes(1)).Carry((_, seed, _) => Run(seed), _told.Add));
        Assert.Equal(adopted, Open().Of(large).Count);
    }

    [Fact]
    public void What_was_carried_over_twice_still_names_the_code_that_ran_again_and_what_changed_on_the_way()
    {
        Open("second").Add(Run(1) with { Code = Code("second"), RanUnder = "first" });
        File.AppendAllLines(_path, [
            """{"carried":"first","to":"second","runs":1,"sample":["few 8 0 seed 1"],"unsampled":[],"changed":["a"],"reran":"second"}""",
            """{"carried":"old","to":"second","runs":1,"sample":["few 8 0 seed 1"],"unsampled":[]}"""]);
        Open().Adopt(new CarryOver("second", CodeIdentity.OfSources, 1, ["few 8 0 seed 1"], [], ["b"], CodeIdentity.OfSources), Open().FormerOf(_batch, "second"));
        Assert.Equal([("first", "second", "a b"), ("old", null, "b"), ("second", CodeIdentity.OfSources, "b")], Open().Carried.Select(it => (it.Carried, it.Reran, string.Join(' ', it.Changed ?? []))));
    }

    [Fact]
    public void A_code_that_adopted_runs_is_still_later_than_those_before_it()
    {
        foreach (var (code, seed) in ((string, ulong)[])[("first", 1), ("second", 2), ("third", 3)])
            Open(code).Add(Run(seed) with { Code = Code(code) });
        Assert.True(Carry(Open(), Run, "third"));
        Assert.Equal([CodeIdentity.OfSources, "second", "first"], Open("next").Former);
        Open().Add(Run(4));
        Assert.True(Carry(Open(), Run, "second"));
        Assert.Equal([CodeIdentity.OfSources, "first"], Open("next").Former);
    }

    [Fact]
    public void Starting_over_forgets_the_chosen_runs_of_this_code_and_no_others()
    {
        var other = new Batch("other 8 0", _batch.Scenario, 5, new(StringComparer.Ordinal) { [Settled] = run => run.FullViewSeconds });
        Former(9);
        foreach (var seed in (ulong[])[1, 2, 3])
        {
            Open().Add(Run(seed));
            Open().Add(Run(seed) with { Batch = other.Key });
        }
        Open().Forget([_batch], new SeedRange(2, 3));
        Assert.Equal([1UL], Open().Of(_batch).Select(run => run.Seed));
        Open().Forget([_batch], SeedRange.All);
        Assert.Empty(Open().Of(_batch));
        Assert.Equal(3, Open().Of(other).Count);
        Assert.Single(Open().FormerOf(_batch, "former"));
    }

    [Fact]
    public void A_ledger_that_is_only_looked_at_stays_as_it_is()
    {
        Former(1);
        File.AppendAllText(_path, "half a li");
        var before = File.ReadAllText(_path);
        Assert.Equal(["former"], Open().Former);
        Assert.Equal(before, File.ReadAllText(_path));
        Open().Add(Run(1));
        Assert.Equal(2, File.ReadLines(_path).Count());
    }

    [Fact]
    public void Runs_without_a_trace_and_a_budget_too_small_for_any_carry_nothing_over()
    {
        Open().Add(Run(1) with { Code = Code("former"), Trace = null });
        Assert.False(Carry(Open(), Run));
        Former(1);
        Assert.False(Carry(Open(), _ => null));
        Assert.Empty(Open().Of(_batch));
    }

    [Fact]
    public void What_was_carried_over_twice_still_names_the_code_that_ran()
    {
        Open("second").Add(Run(1) with { Code = Code("second"), RanUnder = "first" });
        Assert.True(Carry(Open(), Run, "second"));
        Assert.Equal("first", Assert.Single(Open().Of(_batch)).RanUnder);
    }

    [Fact]
    public void Runs_that_nobody_had_time_to_carry_over_outlive_the_codes_that_follow()
    {
        Former(1, 2);
        Open("second").Add(Run(2) with { Code = Code("second") });
        Open("third").Add(Run(3) with { Code = Code("third") });
        Assert.Equal(["third", "second", "former"], Open().Former);
        foreach (var code in Open().Former)
            Assert.True(Carry(Open(), Run, code));
        Assert.Equal(["former", "second", "third"], Open().Of(_batch).Select(run => run.RanUnder));
        Assert.Equal([1, 1, 1], Open().Carried.Select(it => it.Runs));
    }

    [Fact]
    public void Of_many_codes_the_latest_are_kept()
    {
        for (var code = 0; code <= Ledger.MostFormer; code++)
            Open($"code{code}").Add(Run(1) with { Code = Code($"code{code}") });
        Assert.Equal(Enumerable.Range(1, Ledger.MostFormer).Reverse().Select(code => $"code{code}"), Open().Former);
    }

    [Fact]
    public void The_runs_of_a_scenario_whose_seed_runs_again_have_their_trace()
    {
        var run = _batch.Run(1, 1, TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken)!;
        Assert.Null(Succession.Difference(run, _batch.Run(1, 2, TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken)!));
        Assert.NotNull(Succession.Difference(run, _batch.Run(2, 1, TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken)!));
    }

    private void Former(params ulong[] seeds)
    {
        var ledger = Open("former");
        foreach (var seed in seeds)
            ledger.Add(Run(seed) with { Code = Code("former") });
    }

    private bool Carry(Ledger ledger, Func<ulong, SavedRun?> again, string code = "former") =>
        new Succession([_batch], ledger, code, CodeIdentity.OfSources, TimeSpan.FromMinutes(1)).Carry((_, seed, _) => again(seed), _told.Add);

    private Ledger Open(string? sources = null) => new(_path, sources ?? CodeIdentity.OfSources);

    private string Code(string sources) => _batch.Code.Replace(CodeIdentity.OfSources, sources, StringComparison.Ordinal);

    private SavedRun Run(ulong seed) => new(_batch.Code, _batch.Key, seed, 0.1, 80, new() { [Settled] = 0.3 }, [], [], $"trace of {seed}");
}
