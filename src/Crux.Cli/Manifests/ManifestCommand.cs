using System.CommandLine;

namespace Crux.Cli.Manifests;

/// <summary><c>crux manifest</c>: the settings of applications.</summary>
internal static class ManifestCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) =>
        new TaughtCommand("manifest", "Reads and changes the settings of applications.", Traits.InHorde)
        {
            ManifestWriteCommands.CreateSet(terminal, options),
            ManifestReadCommands.CreateGet(terminal, options),
            ManifestWriteCommands.CreateUnset(terminal, options),
            ManifestWriteCommands.CreateImport(terminal, options),
            ManifestReadCommands.CreateExport(terminal, options),
            ManifestReadCommands.CreateHistory(terminal, options),
            ManifestWriteCommands.CreateRevert(terminal, options),
            ManifestExplainCommand.Create(terminal, options),
            ManifestReadCommands.CreateList(terminal, options),
            ManifestWriteCommands.CreateDelete(terminal, options),
        };

    public static Command Signing(this TaughtCommand command, GlobalOptions options)
    {
        ((TaughtCommand)command).NeedKey(options);
        return command;
    }

    /// <summary>Makes APP the command's first argument, and <paramref name="action"/> its work.</summary>
    public static Command ForApp(
        this Command command,
        Terminal terminal,
        GlobalOptions options,
        Func<ManifestClient, Task<int>> action
    ) => command.ForApp(terminal, options, (_, _) => Task.FromResult(0), (client, _) => action(client));

    /// <param name="read">Reads the input before the node is asked, so that typing it does not count against the timeout.</param>
    public static Command ForApp<T>(
        this Command command,
        Terminal terminal,
        GlobalOptions options,
        Func<CommandRun, CancellationToken, Task<T>> read,
        Func<ManifestClient, T, Task<int>> action
    )
    {
        var app = new Argument<string>("APP") { Description = "The application's api name, such as shop4" };
        app.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && !NameRules.Holds(token.Value))
                result.AddError($"The first argument must be the application's name, with {NameRules.InWords}");
        });
        command.Arguments.Insert(0, app);
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                return run.GuardAsync(
                    async reading =>
                    {
                        var input = await read(run, reading);
                        return await run.AskAsync(
                            (node, stop) =>
                                action(
                                    new(run, node, parsed.GetValue(app)!, parsed.GetValue(options.OperatorKey), stop),
                                    input
                                ),
                            reading
                        );
                    },
                    token
                );
            }
        );
        return command;
    }
}
