using System.Security.Cryptography;
using Crux.Documents;
using Crux.Machines.Flock.Authority;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Placement.Commands;

/// <summary>Checks the documents of one call. Each must be signed for this node, this challenge and its place, so a relaying node can't forge, repeat or redirect one.</summary>
internal sealed class CommandVerifier(NodeId self, string flockId, Func<Id128, OperatorRole> roleOf)
{
    private ulong _sequence;

    public ByteString Challenge { get; } = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(16));

    /// <summary>Who signed the first document.</summary>
    public Id128? Signer { get; private set; }

    /// <exception cref="Grpc.Core.RpcException">The document must not be obeyed.</exception>
    public NodeCommand Take(ReadOnlyMemory<byte> raw)
    {
        if (
            (
                SignedDocument.TryRead(raw, out var document)
                    ? document.FindProblem(CommandFormat.Kind, flockId, roleOf)
                    : "it is not signed"
            ) is
            { } problem
        )
            throw CallFault.Refused($"The node refuses the command: {problem}. See 'crux operator list'.");
        if (
            CommandFormat.Read(raw) is not { } command
            || !command.NodeId.Span.SequenceEqual(self.ToArray())
            || command.Challenge != Challenge
            || command.Sequence != _sequence
            || (Signer ??= document!.Signer) != document!.Signer
        )
        {
            throw CallFault.Refused("The node refuses the command: it was signed for another node or another call.");
        }
        if (_sequence++ > 0 ? !command.HasInput : CommandFormat.TargetOf(command).Length == 0)
            throw CallFault.Refused("The node does not know this command. Upgrade its fulcrum.");
        return command.HasInput || raw.Length <= CommandFormat.MaxCommandBytes
            ? command
            : throw CallFault.Refused(
                $"A command may take {CommandFormat.MaxCommandBytes >> 10} KiB. Pass a longer script as input: crux exec -i NAME -- sh < script"
            );
    }
}
