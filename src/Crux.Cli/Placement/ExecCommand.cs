using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Contracts.Instances;
using Crux.Operations;
using Crux.Operations.Services;
using Google.Protobuf;

namespace Crux.Cli.Placement;

/// <summary><c>crux exec</c>: runs a command inside a running instance, or in a fresh one.</summary>
internal static class ExecCommand
{
    private const string Fresh = "--fresh";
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
            Arity = ArgumentArity.ZeroOrMore,
        };
        var stdin = new Option<bool>("--stdin", "-i") { Description = "Pass standard input to the command" };
        var tty = new Option<bool>("--tty", "-t") { Description = "Give the command a terminal" };
        var node = new Option<string?>("--node") { Description = "Only an instance on this node", HelpName = "NODE" };
        var id = new Option<string?>("--id")
        {
            Description = "Only the instance with this id from 'crux ps --json', such as the old one beside a canary",
            HelpName = "ID",
        };
        var user = new Option<string?>("--user", "-u")
        {
            Description = "In a container: run it as this user, by name or by number",
            HelpName = "USER[:GROUP]",
        };
        var fresh = new Option<bool>(Fresh)
        {
            Description =
                "Run it in a new instance with the service's image, secrets, network and volumes, which gets no calls and ends with it",
        };
        var entrypoint = new Option<string?>("--entrypoint")
        {
            Description =
                "With --fresh: the program that gets the command, instead of the container's own; '' for none",
            HelpName = "PROGRAM",
        };
        var command = new TaughtCommand(
            "exec",
            "Runs a command inside an instance or in a fresh one, and exits as it does.",
            Traits.InHorde
        )
        {
            Arguments = { name, arguments },
            Options = { stdin, tty, user, fresh, entrypoint, node, id },
            Examples =
            [
                ("crux exec web1.0 -- ls -l", "in its folder, as its user"),
                ("crux exec -i db1 -- psql < dump.sql", "with input"),
                ("crux exec -it web1 -- sh", "a shell"),
                ("crux exec -u root web1 -- apk add curl", "as another user"),
                ("crux exec --fresh web1 -- ./manage.py migrate", "a one-off command; also: crux run --rm"),
            ],
        };
        command.NeedKey(options);
        command.Reads(terminal, options, OrderOf).Tells<ExecJson>(RunAsync, isEndless: _ => false);
        return command;

        ExecOrder OrderOf(Values values)
        {
            if (values.Has(entrypoint) && !values.Get(fresh))
                throw Values.Misuse("--entrypoint needs --fresh. In a running instance, a command has none");
            if (values.Has(id) && values.Get(fresh))
                throw Values.Misuse("--id names a running instance, and --fresh starts a new one");
            string[] program = values.Get(entrypoint) is { Length: > 0 } own ? [own] : [];
            string[] words = [.. program, .. values.Get(arguments) ?? []];
            if (words.Length == 0)
                throw Values.Misuse($"Name a command after --; the service's own is never the default. {Example}");
            return new(values.GetNonEmpty(name)!, words)
            {
                Node = values.Get(node) ?? "",
                Id = values.GetNonEmpty(id) ?? "",
                HasInput = values.Get(stdin),
                HasTerminal = values.Get(tty),
                User = values.GetNonEmpty(user) ?? "",
                IsFresh = values.Get(fresh),
                SkipsEntrypoint = values.Has(entrypoint),
            };
        }
    }

    /// <summary>The command line of <c>crux run --rm</c> as this command takes it; null for any other.</summary>
    /// <remarks>Users of Docker type that. Without <c>--rm</c>, <c>crux run</c> keeps a program running.</remarks>
    public static List<string>? FromRun(IReadOnlyList<string> words, ParseResult parsed)
    {
        var own = words.TakeWhile(word => word != "--").ToList();
        var flag = own.IndexOf("--rm");
        if (flag < 0 || CommandPath.Of(parsed) != "run" || own.Contains("--as"))
            return null;
        List<string> changed = [.. words];
        changed[flag] = Fresh;
        changed[own.LastIndexOf("run", flag) is >= 0 and var verb ? verb : own.IndexOf("run")] = "exec";
        return changed;
    }

    private static async Task<int> RunAsync(
        Session session,
        ExecOrder order,
        IReply reply,
        CancellationToken cancellationToken
    )
    {
        // An entry point may take options, but only those after -- are meant for it.
        var hasDashes = reply is not CommandRun typed || typed.Parsed.Tokens.Any(token => token.Value == "--");
        string[] names = order.IsFresh && hasDashes ? [order.Instance] : [order.Instance, order.Command[0]];
        if (Array.Find(names, word => word.StartsWith('-')) is { } unknown)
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
        var typed = run.Parsed.GetValue<string[]>("COMMAND")?.Length ?? 0;
        if (fromDashes > 0 && fromDashes - 1 < typed)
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
