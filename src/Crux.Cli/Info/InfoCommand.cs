using System.CommandLine;
using Crux.Node.Security;
using Crux.Store.Wire;
using Grpc.Core;
using Command = System.CommandLine.Command;

namespace Crux.Cli.Info;

/// <summary><c>crux info</c>: the flock's key/value store.</summary>
internal static class InfoCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) =>
        new TaughtCommand("info", "Reads and changes group info, the flock's key/value store.")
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
        UnsetVariable.Refuse(new Argument<string>("KEY") { Description = "The key, such as shop/motd" });

    public static async Task<Reply> ListAllAsync(this Store.Wire.Info.InfoClient info, string prefix, CallOptions call)
    {
        using var parts = info.List(new KeyRequest { Key = prefix }, call);
        var listing = new Reply();
        await foreach (var part in parts.ResponseStream.ReadAllAsync(call.CancellationToken))
            listing.MergeFrom(part);
        return listing;
    }

    /// <exception cref="Failure">The key is not the flock's root key.</exception>
    public static async Task<OperatorKey> ReadRootKeyAsync(
        NodeConnection node,
        string path,
        CancellationToken cancellationToken
    )
    {
        var root = (await node.GetAuthorityAsync(cancellationToken)).Reply.OperatorKey;
        var key = OperatorOrders.Read(path);
        if (root.Span.SequenceEqual(key.PublicKey))
            return key;
        key.Dispose();
        throw new Failure(
            ExitCode.Refused,
            $"This needs the flock's root key, and {path} is another key. Give the NAME.operator file that 'crux secret new' made."
        );
    }

    /// <summary>Makes <paramref name="action"/> the command's work, with a connection to the node.</summary>
    public static Command Asking(
        this Command command,
        Terminal terminal,
        GlobalOptions options,
        Func<CommandRun, Store.Wire.Info.InfoClient, CallOptions, Task<int>> action
    ) => command.Connecting(terminal, options, (run, node, stop) => action(run, new(node.Invoker), node.Within(stop)));

    /// <summary>The same, for work that sets its own deadlines.</summary>
    public static Command Connecting(
        this Command command,
        Terminal terminal,
        GlobalOptions options,
        Func<CommandRun, NodeConnection, CancellationToken, Task<int>> action
    )
    {
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                return run.AskAsync((node, stop) => action(run, node, stop), token);
            }
        );
        return command;
    }
}
