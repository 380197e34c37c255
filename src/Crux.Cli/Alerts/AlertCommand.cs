using System.CommandLine;
using Crux.Cli.Manifests;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Monitoring.Alerts;
using Crux.Operations;
using Crux.Operations.Alerts;
using Crux.Operations.Files;

namespace Crux.Cli.Alerts;

/// <summary><c>crux alert</c>: who is told when something is wrong.</summary>
internal static class AlertCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) =>
        new TaughtCommand("alert", "Sends a message when something is wrong, and when it is over.")
        {
            CreateAdd(terminal, options),
            CreateList(terminal, options),
            CreateTest(terminal, options),
            CreateMute(terminal, options),
            CreateRemove(terminal, options),
        };

    private static Argument<string> NameArgument() => new("NAME") { Description = "The receiver's name" };

    private static TaughtCommand CreateAdd(Terminal terminal, GlobalOptions options)
    {
        var name = NameArgument();
        var url = new Argument<string>("URL")
        {
            Description = "Where messages go. It is stored as a secret. With -, it is read from standard input",
        };
        var types = Enum.GetValues<ReceiverType>().ToDictionary(ReceiverJson.NameOf);
        var type = new Option<string?>("--type") { Description = "Default: the one that the URL shows, or webhook" };
        type.CompletionSources.Add([.. types.Keys]);
        var choice = new ChoiceOptions();
        var command = new TaughtCommand(
            "add",
            "Adds a receiver of alerts, or replaces the one of that name.",
            Traits.InHorde,
            checkWith: "crux alert ls"
        )
        {
            Arguments = { name, url },
            Options = { type, choice.Lists, choice.Kinds },
            Examples =
            [
                ("crux alert add phone https://ntfy.example/TOPIC", "or a webhook of Slack, Discord or your own"),
                ("crux alert add ops 'smtp://USER:PASSWORD@mail.example:587?to=ops@example.com'", "by mail"),
                ("crux alert add shop-team - --list shop", "only one application; asks for the URL"),
                ("crux alert add pulse https://monitor.example/ID --type heartbeat", "called while all is well"),
            ],
        };
        command
            .Reads(terminal, options, values => new ReceiverEntry(
                values.GetNonEmpty(name)!,
                values.GetNonEmpty(url)!,
                values.GetChoice(type) is { } chosen ? types[chosen] : null,
                choice.Read(values)
            ))
            .WithoutNode()
            .Replies<ReceiverJson>(AddAsync);
        return command;
    }

    private static async Task<int> AddAsync(
        Session session,
        ReceiverEntry entry,
        IReply reply,
        CancellationToken cancellationToken
    )
    {
        if (entry.Url == TextInput.StandardInput && reply is CommandRun { Terminal.IsTyped: true } run)
            entry.Url = await HiddenPrompt.ReadAsync(run.Terminal, "URL (not shown): ", cancellationToken);
        var added = (await AlertReceivers.AddAsync(session, entry, cancellationToken)).Value;
        reply.Answer(() => added, screen => AlertTables.WriteAdded(screen, added));
        return ExitCode.Ok;
    }

    private static TaughtCommand CreateList(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("ls", "Lists the receivers, and the alerts of the last day.", Traits.OnlyReads)
        {
            Examples = [("crux alert ls", "also whether each receiver takes its messages")],
        };
        command.Reads(terminal, options, _ => default(NoRequest)).Answers(AlertReceivers.ListAsync, AlertTables.Write);
        return command;
    }

    private static TaughtCommand CreateTest(Terminal terminal, GlobalOptions options)
    {
        var name = NameArgument();
        var command = new TaughtCommand("test", "Has the leader send a receiver one message now.")
        {
            Arguments = { name },
            Examples = [("crux alert test phone", "fails unless the receiver takes it")],
        };
        command
            .Reads(terminal, options, values => values.GetNonEmpty(name)!)
            .Answers(AlertReceivers.TestAsync, (screen, _, it) =>
                screen.Out.WriteLine($"{it.Name} has taken the test.")
            );
        return command;
    }

    private static TaughtCommand CreateMute(Terminal terminal, GlobalOptions options)
    {
        var name = NameArgument();
        var time = new Option<string?>("--for")
        {
            Description = "For how long; 0s ends a mute",
            HelpName = "DURATION",
            Required = true,
        };
        var command = new TaughtCommand(
            "mute",
            "Sends a receiver nothing for a while. What is still wrong afterwards is sent then.",
            checkWith: "crux alert ls"
        )
        {
            Arguments = { name },
            Options = { time },
            Examples = [("crux alert mute phone --for 2h", "during maintenance")],
        };
        command
            .Reads(terminal, options, values => new MuteRequest
            {
                Name = values.GetNonEmpty(name),
                ForMs = (long)values.GetDuration(time).GetValueOrDefault().TotalMilliseconds,
            })
            .Answers(AlertReceivers.MuteAsync, (screen, request, it) =>
                screen.Out.WriteLine(
                    request.ForMs > 0 && it.MutedUntil is { } until
                        ? $"{it.Name} is muted until {AlertTables.TimeOf(until)}."
                        : $"{it.Name} is not muted."
                )
            );
        return command;
    }

    private static TaughtCommand CreateRemove(Terminal terminal, GlobalOptions options)
    {
        var name = NameArgument();
        var command = new TaughtCommand("rm", "Removes a receiver, and deletes its URL.", checkWith: "crux alert ls")
        {
            Arguments = { name },
            Examples = [("crux alert rm phone", "for a pause, see 'crux alert mute'")],
        };
        command
            .Reads(terminal, options, values => values.GetNonEmpty(name)!)
            .Answers(AlertReceivers.RemoveAsync, (screen, _, it) => screen.Out.WriteLine($"Removed {it.Name}."));
        return command;
    }
}
