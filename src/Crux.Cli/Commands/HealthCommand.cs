using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Monitoring;

namespace Crux.Cli.Commands;

/// <summary><c>crux health</c>: who was up, when, and why not.</summary>
internal static class HealthCommand
{
    private static readonly TimeSpan DefaultWindow = TimeSpan.FromHours(12);
    private static readonly TimeSpan LongestWindow = TimeSpan.FromDays(14);
    private static readonly TimeSpan WatchPeriod = TimeSpan.FromSeconds(2);

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var selector = new Argument<string?>("SELECTOR") { Description = "Only an api ('galumph2') or one version ('galumph2_3')", Arity = ArgumentArity.ZeroOrOne };
        var since = new Option<string?>("--since") { Description = "How far back [default: 12h]", HelpName = "TIME" };
        var by = new Option<string?>("--by") { Description = "One line for each 'service', 'version', 'node' or 'place' (a version on a node), or for the 'group'. Default: 'place' with a SELECTOR or --node, otherwise 'service'", HelpName = "LEVEL" };
        by.CompletionSources.Add([.. HealthWords.Choices]);
        var node = new Option<string?>("--node") { Description = "Only this node, by name or id", HelpName = "NODE" };
        var watch = new Option<bool>("--watch") { Description = "Show it again every two seconds, until Ctrl-C" };
        var command = new TaughtCommand("health", "Shows the availability history of services, with a timeline and the causes of outages.",
            Traits.InHorde | Traits.OnlyReads)
        {
            Examples =
            [
                ("crux health", "every service, over the last 12 hours"),
                ("crux health galumph2 --since 1h", "each place where it runs, with what happened"),
                ("crux health --by node --watch", "all nodes, again and again"),
                ("crux health galumph2 --json | jq '.lines[] | select(.available < 0.999)'", "less than 99.9 % available"),
            ],
        };
        command.Add(selector);
        command.Add(since);
        command.Add(by);
        command.Add(node);
        command.Add(watch);
        command.Reads(terminal, options, values => (Query: Read(values), Watches: values.Get(watch)))
            .WithoutNode(when: it => it.Watches)
            .Replies<HealthJson>((session, it, reply, token) => ShowAsync(session, it.Query, reply, clears: false, token), when: it => !it.Watches)
            .Tells<HealthJson>((session, it, reply, token) => RepeatAsync(session, it.Query, reply, token), isEndless: _ => true);
        return command;

        HealthQuery Read(Values values) =>
            new(
                values.Get(selector),
                values.Get(since) is { } text ? ReadSince(text) : DefaultWindow,
                values.GetChoice(by) is { } word ? HealthWords.LevelOf(word) : null,
                values.Get(node) ?? "",
                HealthTable.PipePieces);
    }

    private static void Write(Terminal terminal, HealthHistoryPage page, int pieces)
    {
        var (level, window, lines) = page;
        if (lines.Count == 0)
            terminal.Out.WriteLine("Nothing is on record for this. See 'crux services' for all that is registered.");
        else
            HealthTable.Write(terminal, level, window, lines, pieces);
    }

    // Each round has its own connection, because one deadline covers all calls of a connection.
    private static async Task<int> RepeatAsync(Session session, HealthQuery query, IReply reply, CancellationToken cancellationToken)
    {
        while (true)
        {
            // A program gets each answer with its warnings, which a draft collects.
            var target = reply.IsProgram ? reply.StartDraft() : reply;
            try
            {
                using var round = new Session(session.Options, target);
                await round.ConnectAsync(cancellationToken);
                await ShowAsync(round, query, target, clears: true, cancellationToken);
            }
            catch (Exception problem) when (NodeErrors.FailureOf(problem, session.Options, new("health")) is { ExitCode: ExitCode.No } failure)
            {
                target.Fail(failure.ExitCode, failure.Message);
            }

            if (reply.IsProgram)
                reply.Replace(target);
            await Task.Delay(WatchPeriod, cancellationToken);
        }
    }

    private static async Task<int> ShowAsync(Session session, HealthQuery query, IReply reply, bool clears, CancellationToken cancellationToken)
    {
        if (reply is CommandRun run)
            query = query with { Pieces = HealthTable.PiecesFor(run.Terminal) };
        var outcome = await AvailabilityHistory.ReadAsync(session, query, cancellationToken);
        reply.Answer(
            () => HealthJson.Of(outcome.Value),
            terminal =>
            {
                if (clears && terminal.Width is not null)
                    terminal.Out.Write("\e[H\e[2J");
                Write(terminal, outcome.Value, query.Pieces);
            });
        return outcome.ExitCode;
    }

    private static TimeSpan ReadSince(string text)
    {
        if (!SpanText.TryParse(text, out var span, out var problem))
            throw Values.Misuse(problem);
        return span >= TimeSpan.FromSeconds(1) && span <= LongestWindow ? span : throw Values.Misuse("--since is from 1s to 14d.");
    }
}
