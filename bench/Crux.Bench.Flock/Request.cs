using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using System.Globalization;
using Crux.Simulator.Scenarios;

namespace Crux.Bench.Flock;

/// <summary>What the command line asks for; its options say what each part means.</summary>
internal sealed record Request(
    TimeSpan Budget, int Parallel, string Only, SeedRange Seeds, bool Lists, bool Carries, bool Rechecks, bool StartsOver, string Folder, int SweepNodes, bool WithSweeps)
{
    /// <summary>The exit code of a command line that can't be followed.</summary>
    public const int BadUsage = 2;

    private const string About =
        "Measures the flock's figures in the simulator, in as many seeds as the time allows, and writes flock.md. Every run is kept as it ends, and the next bench " +
        "goes on from there. The exit code is 0 only if every promise of the table held. More: bench/README.md.";

    private const int MaxMinutes = 10_000;
    private const int MaxThreads = 256;

    /// <summary>Null where there is nothing to run: help was given, or what is wrong was said.</summary>
    public static Request? Read(string[] args, TextWriter output, TextWriter error, out int exitCode)
    {
        var budget = new Option<double>("--budget") { Description = "Real time for all runs; of several scenarios, one run gets a quarter at most", HelpName = "MINUTES", DefaultValueFactory = _ => 30, CustomParser = Minutes };
        var parallel = new Option<int>("--parallel") { Description = "So many runs at a time, or threads of a large one", HelpName = "N", DefaultValueFactory = _ => Environment.ProcessorCount, CustomParser = Between(1, MaxThreads) };
        var only = new Option<string>("--only") { Description = "This scenario alone, or whatever has NAME in its key", HelpName = "NAME", CustomParser = Name };
        var seeds = new Option<SeedRange?>("--seeds") { Description = "These seeds and no others; else from 1 on, as many as are promised", HelpName = "A..B", CustomParser = Range };
        var list = new Option<bool>("--list") { Description = "Tell what there is and how far it got; change nothing" };
        var carry = new Option<bool>("--carry") { Description = "After a change that left histories as they were: run some former runs again, and if they are the same, count all" };
        var recheck = new Option<bool>("--recheck") { Description = "Make anew the runs that --carry adopted, and tell of each that comes out otherwise" };
        var startOver = new Option<bool>("--start-over") { Description = "Forget the chosen runs of this code first" };
        var folder = new Option<string>("--out") { Description = "Where runs and report are kept", HelpName = "FOLDER", DefaultValueFactory = _ => "bench/results", CustomParser = Name };
        var sweepNodes = new Option<int>("--sweep-nodes") { Description = "Nodes in the sweeps of density, loss and spread", HelpName = "N", DefaultValueFactory = _ => 1_000, CustomParser = Between(2, ScenarioReader.MaxNodes) };
        var noSweeps = new Option<bool>("--no-sweeps") { Description = "Leave the sweeps out" };
        var command = new Command("bench/flock", About) { budget, parallel, only, seeds, list, carry, recheck, startOver, folder, sweepNodes, noSweeps, new HelpOption() };
        command.Validators.Add(given =>
        {
            if (given.GetValue(recheck) && (given.GetValue(carry) || given.GetValue(startOver)))
                given.AddError("--recheck compares with runs that are adopted already: give it without --carry and --start-over.");
        });
        var parsed = command.Parse(args);
        if (parsed.Action is HelpAction)
        {
            exitCode = parsed.Invoke(new InvocationConfiguration { Output = output, Error = error });
            return null;
        }
        if (parsed.Errors is [var first, ..])
        {
            error.WriteLine($"{first.Message} 'bench/flock --help' tells what it takes.");
            exitCode = BadUsage;
            return null;
        }
        exitCode = 0;
        return new(
            TimeSpan.FromMinutes(parsed.GetValue(budget)), parsed.GetValue(parallel), parsed.GetValue(only) ?? "", parsed.GetValue(seeds) ?? SeedRange.All,
            parsed.GetValue(list), parsed.GetValue(carry), parsed.GetValue(recheck), parsed.GetValue(startOver), parsed.GetValue(folder)!, parsed.GetValue(sweepNodes), !parsed.GetValue(noSweeps));
    }

    // A script's unset variable: it would choose every scenario, and --start-over would forget them all.
    private static string? Name(ArgumentResult given) => given.Tokens[0].Value is { Length: > 0 } name ? name : Refuse<string>(given, "a name");

    private static double Minutes(ArgumentResult given) =>
        double.TryParse(given.Tokens[0].Value, NumberStyles.Float, CultureInfo.InvariantCulture, out var minutes) && minutes is > 0 and <= MaxMinutes
            ? minutes : Refuse<double>(given, $"minutes, more than 0 and at most {MaxMinutes}");

    private static Func<ArgumentResult, int> Between(int least, int most) => given =>
        int.TryParse(given.Tokens[0].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= least && number <= most
            ? number : Refuse<int>(given, $"a whole number from {least} to {most}");

    private static SeedRange? Range(ArgumentResult given) =>
        SeedRange.TryParse(given.Tokens[0].Value, out var seeds) ? seeds : Refuse<SeedRange>(given, $"a range such as 1..30, from 1 on and of at most {SeedRange.MaxSeeds} seeds");

    private static T? Refuse<T>(ArgumentResult given, string wanted)
    {
        given.AddError($"{((OptionResult)given.Parent!).Option.Name} takes {wanted}, not '{given.Tokens[0].Value}'.");
        return default;
    }
}
