using System.CommandLine;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Scheduling.Dean;
using Google.Protobuf;

namespace Crux.Cli.Placement;

/// <summary><c>crux exec</c>: runs a command inside an instance.</summary>
internal static class ExecCommand
{
    private const string Example = "For a shell, use: crux exec -it NAME -- sh";

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var name = UnsetVariable.Refuse(
            new Argument<string>("SERVICE")
            {
                Description = "One instance as 'crux ps' shows it, or a service for its first: web1.2, web1",
            }
        );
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
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var (run, parsed) = (client.Run, client.Run.Parsed);
                if (
                    new[] { parsed.GetValue(name)!, parsed.GetValue(arguments)![0] }.FirstOrDefault(word =>
                        word.StartsWith('-')
                    ) is
                    { } unknown
                )
                    throw new Failure(ExitCode.Usage, $"'{unknown}' is not an option of 'crux exec'. {Example}");
                // The parser reads "-ix" as "-i" and a further word.
                if (
                    parsed.Tokens.Any(token => token.Value == "--")
                    && parsed.Tokens.SkipWhile(token => token.Value != "--").Skip(1).Count()
                        < parsed.GetValue(arguments)!.Length
                )
                    throw new Failure(
                        ExitCode.Usage,
                        $"Before the --, give only the name and the options of 'crux exec'. {Example}"
                    );
                var (hasInput, hasTerminal) = (parsed.GetValue(stdin), parsed.GetValue(tty));
                if (hasTerminal && hasInput && (!terminal.IsTyped || run.IsJson))
                    throw new Failure(
                        ExitCode.Usage,
                        "-it needs a terminal as standard input, and no --json. For a pipe or a file, use only -i."
                    );
                var instance = await FindAsync(client, parsed.GetValue(name)!, parsed.GetValue(node) ?? "", stop);
                await using Stream output = terminal.OpenOutput(),
                    error = terminal.OpenError();
                using var keyboard =
                    hasTerminal && terminal.Caller is null
                        ? new ExecTerminal(hasInput, terminal.Variable("TERM"))
                        : null;
                var running = SignedCall.RunAsync(
                    client,
                    parsed.GetValue(options.OperatorKey)!,
                    new NodeCommand
                    {
                        NodeId = instance.NodeId,
                        Exec = instance.Status.Id,
                        Arguments = { parsed.GetValue(arguments)! },
                    },
                    hasInput && !hasTerminal ? terminal.OpenInput() : Stream.Null,
                    Show,
                    stop,
                    terminal: terminal.Caller?.Keyboard ?? keyboard
                );
                var code =
                    await Task.WhenAny(running, terminal.ReaderLeaves()) == running ? await running : ExitCode.Ok;
                run.Tell(() => new ExecJson("", "", code), _ => { });
                return code;

                void Show(Contracts.Instances.ExecOutput part)
                {
                    // A container's runtime complains outside the terminal, so nothing has added carriage returns.
                    if (part.HasError && hasTerminal)
                        part.Error = ByteString.CopyFromUtf8(part.Error.ToStringUtf8().ReplaceLineEndings("\r\n"));
                    if (part.HasOutput || part.HasError)
                        run.Tell(
                            () => new ExecJson(part.Output.ToStringUtf8(), part.Error.ToStringUtf8(), null),
                            _ => (part.HasError ? part.Error : part.Output).WriteTo(part.HasError ? error : output)
                        );
                }
            }));
        return command;
    }

    private static async Task<InstanceState> FindAsync(
        PlacementClient client,
        string name,
        string node,
        CancellationToken cancellationToken
    )
    {
        await NodeNames.DemandUnambiguousAsync(client.Node, [node], cancellationToken);
        var (service, index) = InstanceChoice.Split(name);
        var request = new StateRequest { Service = service, Node = node };
        if (index is not null)
            request.Index = index.Value;
        var state = await client.GetStateAsync(request, cancellationToken);
        // The id is what gets signed, so it is checked here, whatever the node says of it.
        var prefix =
            $"{client.Node.Qualify(InstanceName.TryParse(service, out var exact, out _) ? exact.Api : service)}.{(index is null ? "" : $"{index}.")}";
        return PlacementText
            .InOrder(state.Instances)
            .OrderBy(it => it.Outdated)
            .FirstOrDefault(it => it.Status.Pid != 0 && it.State != InstanceStates.Unknown && IsMeant(it.Status.Id))
            ?? throw new Failure(
                ExitCode.No,
                $"No instance of '{name}' has a running process. See 'crux ps {service}'. {state.Unavailable}".TrimEnd()
            );

        bool IsMeant(string id) =>
            id.StartsWith(prefix, StringComparison.Ordinal)
            || id.StartsWith(LocalIds.Prefix + prefix, StringComparison.Ordinal);
    }
}
