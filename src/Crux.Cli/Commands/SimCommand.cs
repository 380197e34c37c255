using System.CommandLine;
using System.Globalization;
using Crux.Cli.Json;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Simulator.Scenarios;

namespace Crux.Cli.Commands;

/// <summary><c>crux sim</c>: runs flocks that exist in this process only. Needs no node.</summary>
internal static class SimCommand
{
    private const int MaxSeeds = 1_000_000;

    public static Command Create(Terminal terminal, GlobalOptions options) => new TaughtCommand("sim", "Simulates a flock in virtual time, with the daemon's own protocol code.")
    {
        CreateRun(terminal, options),
        CreateList(terminal, options),
        SimAnchorCommand.Create(terminal, options),
    };

    private static TaughtCommand CreateRun(Terminal terminal, GlobalOptions options)
    {
        var file = new Argument<string>("FILE") { Description = "A scenario file (docs/internals/simulator.md), or the name of one that ships ('crux sim list')" };
        var seed = new Option<ulong>("--seed") { Description = "Random seed; the same seed gives an identical run", HelpName = "K", DefaultValueFactory = _ => 1UL };
        var seeds = Whole("--seeds", "N", "Number of seeds to run, starting at --seed", 1, 1, MaxSeeds);
        var nodes = Whole("--nodes", "N", "Override the scenario's number of machines", null, 1, ScenarioReader.MaxNodes);
        var loss = LossOption.Create("Override the scenario's packet loss, 0 to 1");
        var parallel = Whole("--parallel", "P", "Cores to use; default: all. With --seeds, each core runs one seed and needs memory for it. Results do not depend on this", null, 1, 256);
        var svg = new Option<string?>("--svg") { Description = "Draw convergence into this file (one seed)", HelpName = "FILE" };
        var command = new TaughtCommand("run", "Runs a scenario and prints the results. Exits with 1 if an invariant or expectation fails.")
        {
            Examples =
            [
                ("crux sim run cold-1k", "one that ships, seed 1"),
                ("crux sim run my.json --seeds 20", "twenty seeds: p50, p99 and worst of each figure"),
                ("crux sim run cold-10k --loss 0.3 --svg curve.svg", "see it converge"),
            ],
        };
        foreach (var option in new Option[] { seed, seeds, nodes, loss, parallel, svg })
            command.Add(option);
        command.Add(file);
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            return run.GuardAsync(
                // Away from the caller, who watches for Ctrl-C.
                stop => Task.Run(
                    () =>
                    {
                        var scenario = Read(parsed.GetValue(file)!);
                        return new SimRun(run, parsed.GetValue(seed), parsed.GetValue(seeds)!.Value, parsed.GetValue(parallel) ?? Environment.ProcessorCount, parsed.GetValue(svg))
                            .Run(scenario, parsed.GetValue(nodes), parsed.GetValue(loss), stop);
                    },
                    stop),
                token);
        });
        return command;
    }

    private static TaughtCommand CreateList(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("list", "Lists the built-in scenarios.") { Examples = [("crux sim list", "what there is to run")] };
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            return run.GuardAsync(
                _ =>
                {
                    var scenarios = ScenarioLibrary.Names.Select(ScenarioLibrary.Read).ToList();
                    run.Answer(
                        () => new SimListJson([.. scenarios.Select(it => new SimScenarioJson(it.Name, it.Nodes, it.About))]),
                        it =>
                        {
                            var table = new TextTable("SCENARIO", "NODES", "WHAT HAPPENS");
                            foreach (var scenario in scenarios)
                                table.Add(new Cell(scenario.Name, Tone.Strong), scenario.Nodes.ToString("N0", CultureInfo.InvariantCulture), scenario.About);
                            table.Write(it);
                        });
                    return Task.FromResult(ExitCode.Ok);
                },
                token);
        });
        return command;
    }

    private static ScenarioFile Read(string file)
    {
        try
        {
            if (File.Exists(file))
            {
                using var stream = File.OpenRead(file);
                var bytes = new byte[ScenarioReader.MaxBytes + 1];
                return ScenarioReader.Read(file, bytes.AsSpan(0, stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false)));
            }
            if (ScenarioLibrary.Names.Contains(file))
                return ScenarioLibrary.Read(file);
        }
        catch (ScenarioException problem)
        {
            throw new Failure(ExitCode.Usage, problem.Message);
        }
        catch (UnauthorizedAccessException problem)
        {
            throw new Failure(ExitCode.Refused, problem.Message);
        }
        var meant = Typos.Closest(file, ScenarioLibrary.Names);
        throw new Failure(ExitCode.Usage, $"There is no file '{file}', and no scenario of that name ships.{(meant is null ? "" : $" Did you mean '{meant}'?")} 'crux sim list' shows those that do.");
    }

    private static Option<int?> Whole(string name, string helpName, string description, int? standard, int least, int most)
    {
        var option = new Option<int?>(name) { Description = description, HelpName = helpName };
        if (standard is { } value)
            option.DefaultValueFactory = _ => value;
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var given) && (given < least || given > most))
                result.AddError($"{name} is {token.Value}; it may be {least} to {most}.");
        });
        return option;
    }
}
