using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Contracts.Instances;
using Crux.Operations;
using Crux.Operations.Services;
using Google.Protobuf;

namespace Crux.Cli.Placement;

/// <summary><c>crux exec</c>: runs a command inside an instance.</summary>
internal static class ExecCommand
{
    private const string Example = "For a shell, use: crux exec -it NAME -- sh";

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string>("SERVICE")
        {
            Description = "One instance as 'crux ps' shows it, or a service for its first: web1.2, web1",
        };
        var arguments = new Argument<string[]>("COMMAND")
        {
            Description = "After --: a program and its arguments. No shell reads them",
            Arity = ArgumentArity.OneOrMore,
        };
        var stdin = new Option<bool>("--stdin", "-i") { Description = "Pass standard input to the command" };
        var tty = new Option<bool>("--tty", "-t") { Description = "Give the command a terminal" };
        var node = new Option<string?>("--node") { Description = "Only an instance on this node", HelpName = "NODE" };
        var command = new TaughtCommand(
            "exec",
            "Runs a command inside an instance, and exits as it does.",
            Traits.InHorde
        )
        {
            Arguments = { name, arguments },
            Options = { stdin, tty, node },
            Examples =
            [
                ("crux exec web1.0 -- ls -l", "in its folder, as its user"),
                ("crux exec -i db1 -- psql < dump.sql", "with input"),
                ("crux exec -it web1 -- sh", "a shell"),
            ],
        };
        command.NeedKey(options);
        command
            .Reads(terminal, options, values => new ExecOrder(values.GetNonEmpty(name)!, values.Get(arguments)!)
            {
                Node = values.Get(node) ?? "",
                HasInput = values.Get(stdin),
                HasTerminal = values.Get(tty),
            })
            .Tells<ExecJson>(RunAsync, isEndless: _ => false);
        return command;
    }

    private static async Task<int> RunAsync(
        Session session,
        ExecOrder order,
        IReply reply,
        CancellationToken cancellationToken
    )
    {
        if (Array.Find([order.Instance, order.Command[0]], word => word.StartsWith('-')) is { } unknown)
            throw new Failure(ExitCode.Usage, $"'{unknown}' is not an option of 'crux exec'. {Example}");
        var code = reply is CommandRun run
            ? await RunHereAsync(session, order, run, cancellationToken)
            : await InstanceExec.RunAsync(
                session,
                order,
                reply.RemoteTerminal,
                part => Show(reply, part),
                cancellationToken
            );
        reply.Tell(() => new ExecJson("", "", code), _ => { });
        return code;
    }

    private static async Task<int> RunHereAsync(
        Session session,
        ExecOrder order,
        CommandRun run,
        CancellationToken cancellationToken
    )
    {
        var terminal = run.Terminal;

        // The parser reads "-ix" as "-i" and a further word.
        var fromDashes = run.Parsed.Tokens.SkipWhile(token => token.Value != "--").Count();
        if (fromDashes > 0 && fromDashes - 1 < order.Command.Count)
            throw new Failure(
                ExitCode.Usage,
                $"Before the --, give only the name and the options of 'crux exec'. {Example}"
            );
        if (order is { HasTerminal: true, HasInput: true } && (!terminal.IsTyped || run.IsJson))
            throw new Failure(
                ExitCode.Usage,
                "-it needs a terminal as standard input, and no --json. For a pipe or a file, use only -i."
            );

        await using Stream output = terminal.OpenOutput(),
            error = terminal.OpenError();
        using var keyboard = order.HasTerminal ? new ExecTerminal(order.HasInput, terminal.Variable("TERM")) : null;
        var running = InstanceExec.RunAsync(session, order, keyboard, Write, cancellationToken);
        return await Task.WhenAny(running, terminal.ReaderLeaves()) == running ? await running : ExitCode.Ok;

        void Write(ExecOutput part) =>
            run.Tell(() => JsonOf(part), _ => BytesOf(part).WriteTo(part.HasError ? error : output));
    }

    private static void Show(IReply reply, ExecOutput part)
    {
        if (reply.RemoteTerminal is { } terminal)
            terminal.Show(BytesOf(part).Memory);
        else
            reply.Tell(() => JsonOf(part), _ => { });
    }

    private static ByteString BytesOf(ExecOutput part) => part.HasError ? part.Error : part.Output;

    private static ExecJson JsonOf(ExecOutput part) => new(part.Output.ToStringUtf8(), part.Error.ToStringUtf8(), null);
}
