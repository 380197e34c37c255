using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Command = System.CommandLine.Command;

namespace Crux.Cli.Info;

/// <summary><c>crux info</c>: the flock's key/value store.</summary>
internal static class InfoCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) =>
        new TaughtCommand("info", "Reads and changes the flock's key/value store.")
        {
            InfoReadCommands.CreateGet(terminal, options),
            InfoWriteCommands.CreatePut(terminal, options),
            InfoWriteCommands.CreateDelete(terminal, options),
            InfoWriteCommands.CreateTransaction(terminal, options),
            InfoReadCommands.CreateList(terminal, options),
            InfoReadCommands.CreateWatch(terminal, options),
            InfoStatusCommand.Create(terminal, options),
            InfoBackupCommands.CreateBackup(terminal, options),
            InfoBackupCommands.CreateRestore(terminal, options),
            InfoKeeperCommands.CreateKeepers(terminal, options),
            InfoKeeperCommands.CreateCheck(terminal, options),
        };

    public static Argument<string> KeyArgument() =>
        new Argument<string>("KEY") { Description = "The key, such as shop/motd" };
}
