using Grpc.Core;

namespace Crux.Cli.Files;

/// <summary>Gives a command an action that asks the node. What the node does not find ends the command with exit code 1.</summary>
internal static class NodeAction
{
    public static TaughtCommand Asking(
        this TaughtCommand command,
        Terminal terminal,
        GlobalOptions options,
        Func<CommandRun, NodeConnection, CancellationToken, Task<int>> ask
    )
    {
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                return run.AskAsync((node, stop) => MapNotFoundAsync(ask(run, node, stop)), token);
            }
        );
        return command;
    }

    private static async Task<int> MapNotFoundAsync(Task<int> asking)
    {
        try
        {
            return await asking;
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.NotFound)
        {
            throw new Failure(ExitCode.No, problem.Status.Detail);
        }
    }
}
