using System.CommandLine;
using System.Diagnostics;
using Crux.Cli.Files;
using Crux.Cli.Text;
using Crux.Intent;
using Crux.Placement;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary><c>crux hold</c>, <c>crux hold release</c> and <c>crux node forget</c>.</summary>
internal static class HoldCommand
{
    /// <summary>A new proctor gives the nodes 10 to 30 seconds to report. After this time the command gives up.</summary>
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(40);

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(250);

    private static readonly StateRequest Summary = new() { OnlySummary = true, IncludeAbsent = true };

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand(
            "hold",
            "Shows why proctor holds back, and what a release would do.",
            Traits.OnlyReads
        )
        {
            Subcommands = { CreateRelease(terminal, options) },
            Examples = [("crux hold", "after a power cut or a restore"), ("crux hold release", "stop waiting")],
        };
        command.SetAction(PlacementClient.Action(terminal, options, ShowAsync));
        return command;
    }

    public static Command CreateForget(Terminal terminal, GlobalOptions options)
    {
        var names = new Argument<string[]>("NODE")
        {
            Description = "A name or an id, as 'crux hold' shows them",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new TaughtCommand(
            "forget",
            "Tells proctor not to expect nodes that are gone for good.",
            checkWith: "crux hold"
        )
        {
            Arguments = { names },
            Examples = [("crux node forget n4", "no hold or job waits for it any more")],
        };
        command.SetAction(
            PlacementClient.Action(terminal, options, (client, stop) =>
                ForgetAsync(client, client.Run.Parsed.GetValue(names)!, stop)
            )
        );
        return command;
    }

    private static TaughtCommand CreateRelease(Terminal terminal, GlobalOptions options)
    {
        var done = new Option<string[]>("--done")
        {
            Description = "A 'once' job that has succeeded and must not run again; can be repeated",
            HelpName = "JOB",
        };
        var command = new TaughtCommand(
            "release",
            "Ends the hold, so that proctor does what 'crux hold' shows.",
            checkWith: "crux hold"
        )
        {
            Options = { done },
            Examples =
            [
                ("crux hold release", "see 'crux hold' first"),
                ("crux hold release --done migrate1", "it succeeded after the backup"),
            ],
        };
        command.SetAction(
            PlacementClient.Action(terminal, options, (client, stop) =>
                ReleaseAsync(client, client.Run.Parsed.GetValue(done) ?? [], stop)
            )
        );
        return command;
    }

    private static async Task<PlacementState> DemandStateAsync(
        PlacementClient client,
        CancellationToken cancellationToken
    )
    {
        using var progress = new ProgressLine(client.Run.Terminal);
        var state = await client.GetStateAsync(Summary, cancellationToken);
        // These commands usually follow a restore or a power cut, and both start a new proctor.
        for (var watch = Stopwatch.StartNew(); state.Holding.Length > 0 && watch.Elapsed < StartLimit; )
        {
            progress.Show("waiting for the nodes to report to a new proctor");
            await Task.Delay(LookPeriod, cancellationToken);
            state = await client.GetStateAsync(Summary, cancellationToken);
        }
        var obstacle = state.Unavailable + state.Holding;
        return obstacle.Length == 0 ? state : throw new Failure(ExitCode.Refused, $"{obstacle} Try again in a moment.");
    }

    private static async Task<int> ShowAsync(PlacementClient client, CancellationToken cancellationToken)
    {
        var state = await DemandStateAsync(client, cancellationToken);
        var hold = state.Hold;
        var release = hold is null ? new() : await PreviewReleaseAsync(client, cancellationToken);
        var absent = state
            .Absent.Select(node => new AbsentNodeJson(node.Node, Words.Hex(node.NodeId), node.Awaited))
            .OrderBy(it => it.Name, NaturalOrder.Instance);
        var answer = new HoldJson(
            hold is not null,
            hold is null ? null : NameOf(hold.Cause),
            hold?.Reason,
            hold is null ? null : Words.At(hold.SinceUnixMs),
            hold is { UntilUnixMs: > 0 } ? Words.At(hold.UntilUnixMs) : null,
            [.. absent],
            [.. release.Services.Select(ServiceChangeJson.Of)]
        );
        client.Run.Answer(() => answer, terminal => Write(terminal, answer, release));
        return ExitCode.Ok;
    }

    private static async Task<PreviewReply> PreviewReleaseAsync(
        PlacementClient client,
        CancellationToken cancellationToken
    )
    {
        var preview = await client.Calls.PreviewAsync(new() { Release = true }, client.Options(cancellationToken));
        // A preview also lists the services that no node can take, and a release does nothing to them.
        return new PreviewReply { Services = { preview.Services.Where(service => service.Steps.Count > 0) } };
    }

    private static string NameOf(HoldCause cause) =>
        cause switch
        {
            HoldCause.PowerCut => "power-cut",
            HoldCause.ManyMissing => "many-missing",
            HoldCause.Restore => "restore",
            _ => "new-store",
        };

    private static void Write(Terminal terminal, HoldJson hold, PreviewReply release)
    {
        var held = new Cell($"Proctor has been on hold since {hold.Since}.", Tone.Strong);
        terminal.Out.WriteLine(hold.Held ? held.For(terminal) : "Proctor is not on hold.");
        if (hold.Held)
            terminal.Out.WriteLine(new Cell(hold.Reason!).Text);
        if (hold.Until is not null)
            terminal.Out.WriteLine($"If no node returns, the hold ends at {hold.Until}.");
        if (hold.Absent.Count > 0)
        {
            var table = new TextTable("ABSENT NODE", "ID", "");
            hold.Absent.ForEach(node =>
                table.Add(new Cell(node.Name, Tone.Strong), node.Id, node.Awaited ? "awaited" : "not awaited")
            );
            terminal.Out.WriteLine();
            table.Write(terminal);
            terminal.Out.WriteLine("If one is gone for good, run 'crux node forget NODE'.");
        }
        if (!hold.Held)
            return;
        terminal.Out.WriteLine("\nAfter 'crux hold release':\n");
        PreviewCommands.Write(terminal, release);
        if (hold.Until is null && release.Services.Count > 0)
            terminal.Out.WriteLine(
                "To keep a service as it runs, apply its list first. For a job that has succeeded, add --done JOB."
            );
    }

    private static async Task<int> ReleaseAsync(
        PlacementClient client,
        string[] doneJobs,
        CancellationToken cancellationToken
    )
    {
        var state = await DemandStateAsync(client, cancellationToken);
        var reply = await client.Calls.ReleaseHoldAsync(
            new() { DoneJobs = { doneJobs } },
            client.Options(cancellationToken)
        );
        if (!reply.Changed && state.Hold is not null)
            throw new Failure(
                ExitCode.Refused,
                $"Proctor has not stored the hold yet, so it can't be released. {state.StoreProblem} Try again."
            );
        if (!reply.Changed && doneJobs.Length > 0)
            throw new Failure(ExitCode.No, "Proctor is not on hold, so no job was recorded as done. See 'crux jobs'.");
        await Waiting.DemandTakenAsync(client, reply, Summary, cancellationToken);
        client.Run.Answer(
            () => new ChangeJson(reply.Changed, reply.Revision, Done: true, []),
            terminal =>
                terminal.Out.WriteLine(
                    reply.Changed ? "Released the hold. Follow the changes with 'crux ps'." : "Proctor is not on hold."
                )
        );
        return ExitCode.Ok;
    }

    private static async Task<int> ForgetAsync(
        PlacementClient client,
        string[] names,
        CancellationToken cancellationToken
    )
    {
        var absent = (await DemandStateAsync(client, cancellationToken)).Absent;
        var nodes = names
            .Select(name =>
                absent.Where(node => node.Node == name || Words.Hex(node.NodeId) == name).ToList() switch
                {
                    [var one] => one,
                    [] => throw new Failure(
                        ExitCode.No,
                        $"Proctor misses no node '{name}', so nothing was changed. 'crux hold' lists the absent nodes."
                    ),
                    var several => throw new Failure(
                        ExitCode.Refused,
                        $"'{name}' fits {several.Count} absent nodes. Give an id from 'crux hold'."
                    ),
                }
            )
            .ToList();

        var reply = new IntentReply();
        foreach (var node in nodes)
            reply.MergeFrom(
                await client.Calls.ForgetNodeAsync(new() { NodeId = node.NodeId }, client.Options(cancellationToken))
            );
        await Waiting.DemandTakenAsync(client, reply, Summary, cancellationToken);
        var forgotten = new Cell(
            $"Proctor no longer expects {string.Join(", ", nodes.Select(node => node.Node))}. A node that returns is expected again."
        );
        client.Run.Answer(
            () => new ChangeJson(reply.Changed, reply.Revision, Done: true, []),
            terminal => terminal.Out.WriteLine(forgotten.Text)
        );
        reply.Warnings.ToList().ForEach(client.Run.Warn);
        return ExitCode.Ok;
    }
}
