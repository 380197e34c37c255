using System.CommandLine;
using Crux.Cli.Files;
using Crux.Khan;

namespace Crux.Cli.Placement;

/// <summary><c>crux run</c>: publishes a program, and applies a list with one statement for it.</summary>
internal static class RunCommand
{
    /// <summary>Marks the lists that this command may replace.</summary>
    private const string Heading = "# Written by 'crux run'.\n";

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var path = UnsetVariable.Refuse(
            new Argument<string>("PATH") { Description = "An executable, a script, a directory, or a tar(.gz) archive" }
        );
        var arguments = new Argument<string[]>("ARGUMENT")
        {
            Description = "For the program, after --; ${port.NAME} and khan's other variables work",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var instance = PublishCommand.InstanceOption("--as", "Its instance name: api, underscore, version");
        instance.Required = true;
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
        var waiting = new Waiting("it serves, which is the default");
        var command = new TaughtCommand(
            "run",
            "Publishes a program and keeps it running, as a list named after its api.",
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
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var (parsed, run) = (client.Run.Parsed, client.Run);
                var (name, keyPath) = (parsed.GetValue(instance)!, parsed.GetValue(options.OperatorKey)!);
                // Without --, a mistyped option would silently become an argument of the program.
                if (
                    parsed.GetValue(arguments) is [var first, ..]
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
                var file = new ListFile(
                    "(command line)",
                    name.Api,
                    Write(name, parsed.GetValue(count), parsed.GetValue(ports) ?? [], parsed.GetValue(arguments) ?? [])
                );
                file.Demand(run, file.List.Errors);
                await client.Node.GetAuthorityAsync(stop);
                await DemandFreeNameAsync(client, name.Api, stop);
                await Publisher.PublishAsync(
                    run,
                    client.Node,
                    keyPath,
                    parsed.GetValue(path)!,
                    name,
                    parsed.GetValue(exec),
                    parsed.GetValue(function),
                    stop
                );
                return await ApplyCommand.ApplyAsync(client, file, keyPath, waiting, !parsed.GetValue(noWait), stop);
            }));
        return command;
    }

    private static string Write(InstanceName instance, int count, string[] ports, string[] arguments)
    {
        if (
            Array.Find(ports, port =>
                !port.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '=') || port is not [>= 'A', ..]
            ) is
            { } bad
        )
            throw new Failure(
                ExitCode.Usage,
                $"'{bad}' is not a port: write a name such as http, or a name and a number such as http=8080."
            );
        var settings = ports.Select(port => $"port {port}").ToList();
        if (arguments.Length > 0)
            settings.Add(
                $"args {string.Join(' ', arguments.Select(argument => KhanText.Quote(argument).Replace("$${", "${", StringComparison.Ordinal)))}"
            );
        return KhanFormatter.Format(
            $"{Heading}run {instance} x{count}{(settings.Count == 0 ? "" : $" {{\n{string.Join('\n', settings)}\n}}")}"
        );
    }

    private static async Task DemandFreeNameAsync(
        PlacementClient client,
        string name,
        CancellationToken cancellationToken
    )
    {
        if (
            await client.GetListsAsync(name, cancellationToken) is [var list]
            && !list.Source.StartsWith(Heading, StringComparison.Ordinal)
        )
            throw new Failure(
                ExitCode.Refused,
                $"There is a list '{name}' that was applied from a file, and this would replace it. Use 'crux publish' and 'crux apply', or 'crux delete {name}' first."
            );
    }
}
