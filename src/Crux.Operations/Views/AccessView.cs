using Crux.Hordes;
using Crux.Operations.Actions;
using Google.Protobuf;

namespace Crux.Operations.Views;

/// <summary>Who this server acts as, and why it may change nothing, if so. It only explains: the node decides at each call.</summary>
/// <param name="Refusal">Empty if changes are allowed.</param>
/// <param name="MaySteer">Whether rollouts may be steered, which needs what every change needs.</param>
/// <param name="Audits">Always true.</param>
public sealed record AccessView(string Operator, string Role, string Refusal, bool MaySteer, bool Audits)
{
    public static async Task<AccessView> ReadAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        using var key = session.Options.KeyPath is { } path ? OperatorOrders.Read(path) : null;
        var request = new AccessRequest { Key = ByteString.CopyFrom(key is null ? [] : key.PublicKey) };
        var reply = await new HordeDesk.HordeDeskClient(node.Invoker).GetAccessAsync(
            request,
            FlockViews.Within(session, cancellationToken)
        );
        var (needed, list) =
            node.Horde.Length > 0
                ? ($"deploy in the horde {node.Horde}", "crux horde operator list")
                : ("operate", "crux operator list");
        var refusal = reply switch
        {
            _ when key is null => ActionSigner.NoKey,
            { Role: "" } => $"The key has no role here, and changes need the role {needed}. See '{list}'.",
            { KeyMayChange: false } =>
                $"{reply.Operator} has the role {reply.Role}, and changes need the role {needed}.",
            { CallerMayChange: false } =>
                "This user of the node's socket may only view. Start crux again as root, or with --host.",
            _ => "",
        };
        return new(reply.Operator, reply.Role, refusal, MaySteer: refusal.Length == 0, Audits: true);
    }
}
