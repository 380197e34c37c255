using Crux.Documents;
using Crux.Machines.Flock.Authority;
using Crux.Node.Systems;

namespace Crux.Backups.Sites;

/// <summary>Carries out an <see cref="AttributeOrder"/>. It needs the root key, so that no member can set another's attributes.</summary>
internal static class AttributeOrders
{
    /// <summary>An order that was signed longer ago is refused, so that no node can keep one for later.</summary>
    private const long LimitMs = 900_000;

    public static Member FindNode(NodeContext node, BackupJob job) =>
        JobCalls.FindLive(node, NodeId.Read(Check(node, job).NodeId.Span))
        ?? throw new BackupException("The node is away.");

    public static async Task<JobNews> ObeyAsync(NodeContext node, BackupJob job, CancellationToken cancellationToken)
    {
        var order = Check(node, job);
        if (
            NodeId.Read(order.NodeId.Span) != node.Facts.Id
            || node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds() - order.SignedUnixMs > LimitMs
        )
            throw new BackupException($"The order is not for {node.Facts.Name}, or is too old by its clock.");
        var present = (await node.Orders.LookAsync(cancellationToken)).Attributes;
        var added = order
            .Attributes.ExceptBy(present.Keys, it => it.Key)
            .Select(it => KeyValuePair.Create(it.Key, (string?)it.Value))
            .ToList();
        var problem = added.Count == 0 ? null : await node.Orders.SetAttributesAsync(added, cancellationToken);
        problem ??= await node.Orders.FindUnwrittenAsync(cancellationToken);
        return problem is null ? new() : throw new BackupException(problem);
    }

    private static AttributeOrder Check(NodeContext node, BackupJob job) =>
        SignedDocument.TryRead(job.SetAttributes.Memory, out var signed)
        && signed.FindProblem(BackupKeys.AttributesKind, node.Facts.FlockId, node.Operators.RoleOf) is null
        && node.Operators.RoleOf(signed.Signer) == OperatorRole.Root
        && Messages.TryParse(AttributeOrder.Parser, signed.Body) is { NodeId.Length: NodeId.SizeBytes } order
            ? order
            : throw new BackupException("The root key has not signed these attributes.");
}
