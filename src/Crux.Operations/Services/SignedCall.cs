using Crux.Contracts.Instances;
using Crux.Documents;
using Crux.Placement;
using Crux.Placement.Commands;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Operations.Services;

/// <summary>Signs a command and its input for one node, and reads the answers.</summary>
public static class SignedCall
{
    private const int ChunkBytes = 64 << 10;

    /// <summary>Returns the command's exit code.</summary>
    /// <param name="command">With the node's id.</param>
    /// <param name="isInputAlwaysRead">The input then can't block the relaying node's other calls, and needs no connection of its own.</param>
    /// <param name="terminal">Takes the place of <paramref name="input"/>.</param>
    public static async Task<int> RunAsync(
        PlacementClient client,
        string keyPath,
        NodeCommand command,
        Stream input,
        Action<ExecOutput> show,
        CancellationToken cancellationToken,
        bool isInputAlwaysRead = false,
        IExecTerminal? terminal = null
    )
    {
        using var key = OperatorOrders.Read(keyPath);
        var flock = (await client.Node.GetAuthorityAsync(cancellationToken)).Reply;
        using var call = new CommandDesk.CommandDeskClient(client.Node.Invoker).Run(
            cancellationToken: cancellationToken
        );
        IOException? unread = null;
        var withInput = terminal is not null || (input != Stream.Null && !isInputAlwaysRead);
        // A write fails when the node has ended the call. The reason is in the replies.
        await call
            .RequestStream.WriteAsync(
                new CommandRequest { NodeId = command.NodeId, WithInput = withInput },
                cancellationToken
            )
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Task? sending = null;
        try
        {
            await foreach (var reply in call.ResponseStream.ReadAllAsync(cancellationToken))
            {
                if (sending is null && terminal is not null)
                    command.Terminal = terminal.Begin();
                // Not awaited: a read from a keyboard can't be cancelled.
                sending ??= Task.Run(() => SendAsync(reply.Challenge), cancellationToken);
                if (reply.Output is { HasExitCode: true })
                    return reply.Output.ExitCode;
                if (reply.Output is not null)
                    show(reply.Output);
                if (command.OneOff is null || reply.Output is { HasStep: false })
                    terminal?.Listen();
            }
        }
        catch (Exception) when (Volatile.Read(ref unread) is { } cause)
        {
            throw new Failure(ExitCode.Refused, $"The input can't be read. {cause.Message}");
        }
        throw new Failure(
            ExitCode.Refused,
            "The node ended the call before the command had ended. See 'crux ps' for whether the instance still runs."
        );

        async Task SendAsync(ByteString challenge)
        {
            var (next, buffer) = (new NodeCommand(command) { Challenge = challenge }, new byte[ChunkBytes]);
            while (true)
            {
                var document = SignedDocument.Sign(
                    key.Signer,
                    CommandFormat.Kind,
                    $"{flock.Bloc}/{flock.Flock}",
                    next.ToByteArray()
                );
                await call.RequestStream.WriteAsync(
                    new CommandRequest { Document = UnsafeByteOperations.UnsafeWrap(document) },
                    cancellationToken
                );
                if (next is { HasExec: false, OneOff: null, Input.IsEmpty: true, Terminal: null })
                    return;
                var read = terminal is null ? await ReadAsync(buffer) : await terminal.ReadAsync(cancellationToken);
                next = new NodeCommand
                {
                    NodeId = command.NodeId,
                    Challenge = challenge,
                    Sequence = next.Sequence + 1,
                    Input = read.Keys,
                    Terminal = read.Resize,
                };
            }
        }

        async Task<TerminalInput> ReadAsync(byte[] buffer)
        {
            try
            {
                return new()
                {
                    Keys = ByteString.CopyFrom(buffer, 0, await input.ReadAsync(buffer, cancellationToken)),
                };
            }
            catch (IOException problem)
            {
                // The command would wait for the rest, or take a part for the whole.
                Volatile.Write(ref unread, problem);
                call.Dispose();
                throw;
            }
        }
    }
}
