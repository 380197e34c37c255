using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Lists;

namespace Crux.Cli.Placement;

/// <summary><c>crux run</c>: publishes a program, and applies a list with one statement for it.</summary>
internal static class RunCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var path = new Argument<string>("PATH")
        {
            Description = "An executable, a script, a directory, or a tar(.gz) archive",
        };
        var arguments = new Argument<string[]>("ARGUMENT")
        {
            Description = "For the program, after --; ${port.NAME} and khan's other variables work",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var instance = new Option<string>("--as")
        {
            Description = "The name of the version: api, underscore, version",
            HelpName = "VERSION",
            Required = true,
        };
        var count = new Option<int>("--count", "-n")
        {
            Description = "How many instances",
            HelpName = "N",
            DefaultValueFactory = _ => 1,
        };
        var ports = new Option<string[]>("--port")
        {
            Description = "A port, given to the program as CRUX_PORT_NAME; can be repeated",
            HelpName = "NAME[=NUMBER]",
        };
        var exec = new Option<string?>("--exec")
        {
            Description = "The program inside PATH, if there are several",
            HelpName = "RELATIVE-PATH",
        };
        var function = new Option<string?>("--function")
        {
            Description = "For a plugin, its method with [CruxService]",
            HelpName = "Namespace.Type.Method",
        };
        var noWait = new Option<bool>("--no-wait") { Description = "Return as soon as the list is applied" };
        var waiting = new WaitOptions("it serves, which is the default");
        var command = new TaughtCommand(
            "run",
            "Publishes a program and keeps it running, as a list named after its api. With --rm, it is 'crux exec --fresh'.",
            Traits.InHorde,
            checkWith: "crux lists"
        )
        {
            Arguments = { path, arguments },
            Options = { instance, count, ports, exec, function, noWait, options.AllowStop },
            Examples =
            [
                ("crux run ./hello.sh --as hello_1 -n 3", "'crux delete hello' stops it"),
                ("crux run ./web --as web_1 --port http -- -p '${port.http}'", "a server"),
            ],
        };
        waiting.AddTo(command);
        command.NeedKey(options);
        command
            .Reads(terminal, options, RequestOf)
            .AnswersChange(
                (session, request, stop) =>
                {
                    if (session.Caller is CommandRun run)
                        DemandDashes(run.Parsed, request.Arguments);
                    return ProgramRuns.RunAsync(session, request, stop);
                }
            );
        return command;

        RunProgramRequest RequestOf(Values values) =>
            new(
                values.GetNonEmpty(path)!,
                InstanceName.TryParse(values.Get(instance), out var name, out var problem)
                    ? name
                    : throw Values.Misuse(problem),
                waiting.Read(values) with
                {
                    IsAsked = !values.Get(noWait),
                }
            )
            {
                Count = values.Get(count),
                Ports = values.Get(ports) ?? [],
                Arguments = values.Get(arguments) ?? [],
                Exec = values.Get(exec),
                Function = values.Get(function),
            };
    }

    // Without --, a mistyped option would silently become an argument of the program. Only a command line has this risk.
    private static void DemandDashes(ParseResult parsed, string[] arguments)
    {
        if (
            arguments is [var first, ..]
            && parsed
                .Tokens.TakeWhile(token => token.Value != "--")
                .Any(token =>
                    token.Value == first
                    && first.StartsWith('-')
                    && token.Type == System.CommandLine.Parsing.TokenType.Argument
                )
        )
            throw new Failure(
                ExitCode.Usage,
                $"'{first}' is not an option of 'crux run'. Put the program's own arguments after --."
            );
    }
}
