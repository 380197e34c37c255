using System.CommandLine;
using Grpc.Core;

namespace Crux.Cli.Info;

/// <summary><c>crux info</c>: the flock's key/value store.</summary>
internal static class InfoCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) => new TaughtCommand("info", "Reads and changes group info, the flock's key/value store.")
    {
        InfoReadCommands.CreateGet(terminal, options),
        InfoWriteCommands.CreatePut(terminal, options),
        InfoWriteCommands.CreateDelete(terminal, options),
        InfoWriteCommands.CreateTransaction(terminal, options),
        InfoReadCommands.CreateList(terminal, options),
        InfoReadCommands.CreateWatch(terminal, options),
        InfoStatusCommand.Create(terminal, options),
    };

    public static Argument<string> KeyArgument() => UnsetVariable.Refuse(new Argument<string>("KEY") { Description = "The key, such as shop/motd" });

    /// <summary>Makes <paramref name="action"/> the command's work, with a connection to the node.</summary>
    public static Command Asking(
        this Command command, Terminal terminal, GlobalOptions options, Func<CommandRun, Store.Wire.Info.InfoClient, CallOptions, Task<int>> action)
    {
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            return run.AskAsync((node, stop) => action(run, new(node.Invoker), node.Within(stop)), token);
        });
        return command;
    }
}
