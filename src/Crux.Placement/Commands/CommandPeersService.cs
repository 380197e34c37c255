using System.Runtime.CompilerServices;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Node.Systems;
using Crux.Picket;
using Crux.Plumbing;
using Crux.Store;
using Grpc.Core;

namespace Crux.Placement.Commands;

/// <summary>Verifies, records and runs a command that is meant for this node.</summary>
internal sealed class CommandPeersService(NodeContext node, IGroupInfo info, IPicket picket, OneOffRunner oneOffs)
    : CommandPeers.CommandPeersBase
{
    /// <summary>How long a challenge holds, so that a relaying node can't keep a command for later.</summary>
    private static readonly TimeSpan ChallengeLimit = TimeSpan.FromSeconds(30);

    public override async Task Run(
        IAsyncStreamReader<CommandRequest> requestStream,
        IServerStreamWriter<CommandReply> responseStream,
        ServerCallContext context
    )
    {
        var roleOf = node.Operators.RoleOf;
        var (verifier, token, began) = (
            new CommandVerifier(node.Facts.Id, node.Facts.FlockId, key => roleOf(key)),
            context.CancellationToken,
            node.Clock.Now()
        );
        try
        {
            await responseStream.WriteAsync(
                new CommandReply { Challenge = verifier.Challenge, KnowsTerminals = true },
                token
            );
            if (!await requestStream.MoveNext(token) || node.Clock.Now() > began + ChallengeLimit)
                throw CallFault.Refused("The command did not arrive in time. Try again.");
            var target = CommandFormat.Read(requestStream.Current.Document.Memory) is { } unverified
                ? CommandFormat.TargetOf(unverified)
                : "";
            roleOf = await node.Operators.RolesAboutAsync(target, token);
            var command = verifier.Take(requestStream.Current.Document.Memory);
            var entry = new AuditedCommand
            {
                UnixMs = node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds(),
                Node = node.Facts.Name,
                Operator = node.Operators.NameOf(verifier.Signer!.Value),
                Document = requestStream.Current.Document,
            };
            var (described, ofHordes) = (CommandFormat.Describe(command), new HordeAuditStore(node, info));
            await (
                HordeNames.HordeOf(target) is { Length: > 0 } horde
                    ? ofHordes.AddAsync(
                        ofHordes.ActionOf(
                            horde,
                            verifier.Signer,
                            string.Join(
                                ' ',
                                CommandFormat.ArgumentsOf(command).Select(Khan.KhanText.Quote).Prepend(described)
                            )
                        ),
                        AuditTrail.Work,
                        token
                    )
                    : new CommandAuditStore(info).AddAsync(entry, token)
            );
            new PlacementReporter(node.Loggers).Commanded(entry.Operator, described);
            if (command.HasRemoveVolume)
            {
                await picket.RemoveVolumeAsync(command.RemoveVolume, token);
                await responseStream.WriteAsync(new CommandReply { Output = new() { ExitCode = 0 } }, token);
                return;
            }
            var input = ReadInputAsync(requestStream, verifier, CancellationToken.None);
            var call = new ExecCall
            {
                Id = command.Exec,
                Command = { command.Arguments },
                Terminal = command.Terminal,
                User = command.User,
                Copy = command.Copy,
            };
            var outputs = command.OneOff is null
                ? picket.ExecAsync(call, input, start: null, token)
                : oneOffs.RunAsync(command, entry.Document, input, token);
            await foreach (var output in outputs)
                await responseStream.WriteAsync(new CommandReply { Output = output }, token);
        }
        catch (Exception problem)
            when (problem
                    is InstanceRefusedException
                        or IOException
                        or OperationCanceledException
                        or InvalidOperationException
            )
        {
            throw CallFault.Refused(problem.Message);
        }
    }

    private static async IAsyncEnumerable<TerminalInput> ReadInputAsync(
        IAsyncStreamReader<CommandRequest> requests,
        CommandVerifier verifier,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        while (await requests.MoveNext(cancellationToken))
        {
            var next = verifier.Take(requests.Current.Document.Memory);
            if (next is { Input.IsEmpty: true, Terminal: null })
                yield break;
            yield return next.Input.IsEmpty ? new() { Resize = next.Terminal } : new() { Keys = next.Input };
        }
        throw CallFault.Refused("The input was cut short, so the command was killed.");
    }
}
