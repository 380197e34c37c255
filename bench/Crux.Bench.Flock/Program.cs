using System.Diagnostics;
using System.Runtime.InteropServices;
using Crux.Bench;
using Crux.Bench.Flock;

if (Request.Read(args, Console.Out, Console.Error, out var exitCode) is not { } asked)
    return exitCode;
var batches = Targets.Batches();
var all = batches.Values.ToList();
if (asked.WithSweeps)
    all.AddRange(Sweep.All.SelectMany(sweep => sweep.Values.Select(value => sweep.BatchOf(value, asked.SweepNodes))));
var chosen = Batch.Choose(all, asked.Only);
if (chosen.Count == 0)
{
    Console.Error.WriteLine($"Nothing is called '{asked.Only}'. --list shows what there is.");
    return Request.BadUsage;
}
if (chosen.Any(batch => Crux.Cli.SimulationRuntime.PaysFor(batch.Scenario, batch.Wanted)))
    Crux.Cli.SimulationRuntime.Choose(chosen.Max(batch => batch.Scenario.Nodes));
using var stopping = new CancellationTokenSource();
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
using var end = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
var machine = Machine.Describe();
Console.WriteLine($"Ran on: {machine}");
var ledger = new Ledger(Path.Combine(Directory.CreateDirectory(asked.Folder).FullName, "flock-runs.jsonl"), CodeIdentity.OfSources);
if (asked.Lists)
{
    foreach (var batch in chosen)
    {
        var former = ledger.Former.Select(code => (Code: code, ledger.FormerOf(batch, code).Count)).Where(it => it.Count > 0);
        Console.WriteLine(FormattableString.Invariant($"{batch.Key}: {ledger.Of(batch).Count} of {batch.Wanted} seeds{string.Concat(former.Select(it => $", and {it.Count} of code {it.Code}: --carry"))}"));
    }
    return 0;
}
ledger.Begin();
if (asked.StartsOver)
    ledger.Forget(chosen, asked.Seeds);
var report = new Report(asked.Folder, machine, asked.SweepNodes, batches, ledger);
var ticker = new Ticker(TimeProvider.System, Console.WriteLine);
foreach (var batch in chosen)
    batch.Ticker = ticker;
if (asked.Carries)
    return Carry() ? 0 : 1;
var written = Stopwatch.StartNew();
var recheck = asked.Rechecks ? new Recheck(chosen, ledger) : null;
new Schedule(chosen, ledger, asked.Budget, asked.Seeds, recheck).Run(
    asked.Parallel,
    (batch, run) =>
    {
        if (run is null || run.Broken.Count > 0 || run.Failed.Count > 0 || batch.Taken.Count == 1)
            Console.WriteLine(FormattableString.Invariant($"  {batch.Key}: {(run is null ? "given up after" : $"seed {run.Seed} in")} {batch.Slowest.TotalSeconds:0.0} s {string.Join("; ", run?.Broken.Concat(run.Failed).Take(2) ?? [])}"));
        if (run is not null && recheck?.Compare(run) is { } difference)
            Console.WriteLine($"  {difference}");
        if (written.Elapsed < TimeSpan.FromSeconds(20))
            return;
        written.Restart();
        report.Write();
    },
    stopping.Token);
var held = report.Write();
if (recheck is not null)
    Console.WriteLine(recheck.Summary);
Console.WriteLine(held ? "Every promise held." : $"Not every promise held, or not in every seed: see {Path.Combine(asked.Folder, "flock.md")}.");
return held && recheck is not { Differing: > 0 } ? 0 : 1;

bool Carry()
{
    try
    {
        var (wall, carried) = (Stopwatch.StartNew(), false);
        if (ledger.Former is { Count: 0 })
            Console.WriteLine("There is nothing to carry over: all runs are of this code.");
        // What the older codes had is mostly here once the newest one's runs are, and that is no news.
        foreach (var code in ledger.Former.TakeWhile(_ => wall.Elapsed < asked.Budget).Where(code => !carried || chosen.Any(batch => ledger.FormerOf(batch, code).Count > 0)))
        {
            carried |= new Succession(chosen, ledger, code, CodeIdentity.OfSources, asked.Budget - wall.Elapsed).Carry(
                (batch, seed, atMost) => batch.Run(seed, batch.IsLarge ? asked.Parallel : 1, atMost, stopping.Token), Console.WriteLine);
        }
        report.Write();
        return carried;
    }
    catch (OperationCanceledException)
    {
        Console.WriteLine("Given up: nothing more was carried over.");
        return false;
    }
}

void Stop(PosixSignalContext context)
{
    context.Cancel = true;
    stopping.Cancel();
}
