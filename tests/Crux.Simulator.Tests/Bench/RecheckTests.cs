using Crux.Bench.Flock;
using Crux.Simulator.Scenarios;

namespace Crux.Simulator.Tests.Bench;

/// <summary>Adopted runs of the flock's bench, made anew.</summary>
public sealed class RecheckTests : IDisposable
{
    private readonly string _path = Path.Combine(Directory.CreateTempSubdirectory("crux-recheck").FullName, "runs.jsonl");
    private readonly Batch _batch = new("few 8 0", ScenarioLibrary.Read("cold-1k") with { Nodes = 8, Expect = new Expectations() }, 3, []);

    public void Dispose() => Directory.Delete(Path.GetDirectoryName(_path)!, recursive: true);

    [Fact]
    public void Adopted_runs_alone_run_anew_and_the_one_that_differs_is_named()
    {
        var ledger = Open();
        ledger.Add(Run(1) with { RanUnder = "former" });
        ledger.Add(Run(2));
        ledger.Add(Run(3) with { RanUnder = "former", Trace = "another" });
        var recheck = new Recheck([_batch], ledger);
        var said = Measure(ledger, recheck);
        Assert.Equal([1UL, 3UL], said.Keys);
        Assert.Null(said[1]);
        Assert.Contains("which was another", said[3], StringComparison.Ordinal);
        Assert.Equal("2 adopted runs ran anew: 1 the same, 1 not. 0 of these scenarios are still adopted.", recheck.Summary);
        Assert.Equal([null, null, null], Open().Of(_batch).Select(run => run.RanUnder));
    }

    [Theory]
    [InlineData(true, new ulong[] { 1, 2 })]
    [InlineData(false, new ulong[] { 1, 2, 3 })]
    public void One_that_differs_ends_the_adoption_of_its_scenario_and_of_no_other(bool differs, ulong[] counting)
    {
        var (ledger, anew) = (Open(), Run(1));
        var other = new Batch("other 8 0", _batch.Scenario, 3, []);
        ledger.Add(anew with { RanUnder = "former", Trace = differs ? "another" : anew.Trace });
        ledger.Add(Run(2));
        ledger.Add(Run(3) with { RanUnder = "former" });
        ledger.Add(anew with { Batch = other.Key, Code = other.Code, RanUnder = "former" });
        var recheck = new Recheck([_batch, other], ledger);
        ledger.Add(anew);
        recheck.Compare(anew);
        Assert.Equal(counting, Open().Of(_batch).Select(run => run.Seed));
        Assert.Single(Open().Of(other));
    }

    [Fact]
    public void Unless_that_is_asked_for_they_count_and_do_not_run()
    {
        var ledger = Open();
        ledger.Add(Run(1) with { RanUnder = "former" });
        Assert.Equal([2UL, 3UL], Measure(ledger, null).Keys);
    }

    [Fact]
    public void An_adopted_run_stays_in_the_ledger_until_its_seed_has_run_anew()
    {
        var ledger = Open();
        ledger.Add(Run(1) with { RanUnder = "former" });
        ledger.Add(Run(2) with { RanUnder = "former" });
        ledger.Add(Run(1));
        Open().Begin();
        Assert.Equal(2, File.ReadLines(_path).Count());
        Assert.Equal([null, "former"], Open().Of(_batch).Select(run => run.RanUnder));
    }

    private SortedDictionary<ulong, string?> Measure(Ledger ledger, Recheck? recheck)
    {
        var said = new SortedDictionary<ulong, string?>();
        new Schedule([_batch], ledger, TimeSpan.FromHours(1), SeedRange.All, recheck).Run(1, (_, run) => said.Add(run!.Seed, recheck?.Compare(run)), TestContext.Current.CancellationToken);
        return said;
    }

    private Ledger Open() => new(_path, CodeIdentity.OfSources);

    private SavedRun Run(ulong seed) => _batch.Run(seed, 1, TimeSpan.FromHours(1), TestContext.Current.CancellationToken)!;
}
