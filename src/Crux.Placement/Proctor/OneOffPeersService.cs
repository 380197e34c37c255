using Crux.Documents;
using Crux.Node.Systems;
using Crux.Placement.Commands;
using Crux.Plumbing;
using Crux.Scheduling;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Placement.Proctor;

/// <summary>The leader's part in a one-off command: it chooses the node, and lets that read the service's secrets.</summary>
internal sealed class OneOffPeersService(NodeContext node, ProctorSystem proctor, SecretLoans loans)
    : OneOffPeers.OneOffPeersBase
{
    private long NowUnixMs => node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public override async Task<OneOffPlace> Place(OneOffQuery request, ServerCallContext context)
    {
        var driver = await proctor.GetDriverAsync(context.CancellationToken);
        try
        {
            var slot = await driver.PlaceOneOffAsync(
                request.Service,
                request.HasIndex ? request.Index : null,
                request.Node
            );
            return new()
            {
                NodeId = ByteString.CopyFrom(slot.Node.ToArray()),
                Service = slot.Service,
                Index = slot.Index,
                UnixMs = NowUnixMs,
            };
        }
        catch (RefusalException refusal)
        {
            throw CallFault.Refused(refusal.Message);
        }
    }

    // The word of the node that asks counts for nothing: it would get any secret by claiming a command.
    public override async Task<SecretsAllowed> AllowSecrets(CommandRequest request, ServerCallContext context)
    {
        var command = CommandFormat.Read(request.Document.Memory) ?? new();
        var roleOf = await node.Operators.RolesAboutAsync(CommandFormat.TargetOf(command), context.CancellationToken);
        var isSigned =
            SignedDocument.TryRead(request.Document.Memory, out var document)
            && document.FindProblem(CommandFormat.Kind, node.Facts.FlockId, key => roleOf(key)) is null;
        return isSigned && loans.TryAdd(command, PeerCaller.Of(context), NowUnixMs)
            ? new()
            : throw CallFault.Refused(
                "The leader gives no secrets for this command: it is too old, or not signed for this node. Try again."
            );
    }
}
