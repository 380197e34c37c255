using System.CommandLine;
using Crux.Node.Security;
using Crux.Store.Wire;
using Grpc.Core;
using Command = System.CommandLine.Command;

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

    public static Task<Reply> ListAllAsync(this Store.Wire.Info.InfoClient info, string prefix, CallOptions call) => MergeAsync(info.List(new KeyRequest { Key = prefix }, call));

    /// <summary>Reads a reply that comes in parts.</summary>
    public static async Task<Reply> MergeAsync(AsyncServerStreamingCall<Reply> call)
    {
        using (call)
        {
            var whole = new Reply();
            await foreach (var part in call.ResponseStream.ReadAllAsync())
                whole.MergeFrom(part);
            return whole;
        }
    }

    /// <exception cref="Failure">The key is not the flock's root key.</exception>
    public static async Task<OperatorKey> ReadRootKeyAsync(NodeConnection node, string path, CancellationToken cancellationToken)
    {
        var root = (await node.GetAuthorityAsync(cancellationToken)).Reply.OperatorKey;
        var key = OperatorOrders.Read(path);
        if (root.Span.SequenceEqual(key.PublicKey))
            return key;
        key.Dispose();
        throw new Failure(ExitCode.Refused, $"This needs the flock's root key, and {path} is another key. Give the NAME.operator file that 'crux secret new' made.");
    }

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
