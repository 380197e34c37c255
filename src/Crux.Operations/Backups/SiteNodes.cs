using Crux.Backups;
using Crux.Hordes;
using Crux.Operations.Hordes;
using Crux.Operations.Services;
using Grpc.Core;

namespace Crux.Operations.Backups;

/// <summary>Gives the new nodes of a restored site the attributes of the old ones.</summary>
internal sealed class SiteNodes(BackupClient client, string keyPath, IReadOnlyList<Successor> successors)
{
    /// <summary>Those of <c>crux node set</c>. Returns whether all have them.</summary>
    public async Task<bool> TrySetAsync()
    {
        using var root = OperatorOrders.Read(keyPath);
        var hasFailed = false;
        foreach (var it in successors.Where(it => it is { Node: not null, Attributes.Count: > 0 }))
        {
            var order = new AttributeOrder
            {
                NodeId = it.Node!.NodeId,
                Attributes = { it.Attributes.ToDictionary() },
                SignedUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            };
            try
            {
                await client.RunAsync(
                    new() { SetAttributes = await client.SignAsync(root, BackupKeys.AttributesKind, order) }
                );
            }
            catch (RpcException problem) when (problem.StatusCode == StatusCode.FailedPrecondition)
            {
                client.Session.Warn(
                    $"{it.Node.Name} lacks the attributes of {it.OldName}. {problem.Status.Detail} Run 'crux node set' there."
                );
                hasFailed = true;
            }
        }
        return !hasFailed;
    }

    /// <summary>Those of <c>crux node assign</c>, once group info is restored. Returns whether all have them.</summary>
    public async Task<bool> TryAssignAsync()
    {
        var (node, token) = (client.Node, client.Cancellation);
        var listing = await new HordeDesk.HordeDeskClient(node.Invoker).ReadAsync(
            new() { Full = true },
            node.WithinElection(token)
        );
        var hordes = new HordeClient(client.Session, node, keyPath, listing, token);
        var hasFailed = false;
        foreach (var it in successors.Where(it => it is { Node: not null, AssignedId: not null }))
        {
            var id = Words.Hex(it.Node!.NodeId);
            if (id == it.AssignedId || hordes.Book.Nodes.GetValueOrDefault(it.AssignedId!) is not { } former)
                continue;
            try
            {
                var record = await hordes.EditAsync(former);
                record.Node.NodeId = id;
                record.Node.Values["name"] = it.Node.Name;
                if (it.Node.Rack.Length > 0)
                    record.Node.Values["rack"] = it.Node.Rack;
                await hordes.ChangeAsync(record);
                await hordes.ChangeAsync(
                    new()
                    {
                        Node = new() { NodeId = it.AssignedId },
                        Delete = true,
                    }
                );
            }
            catch (Failure)
            {
                client.Session.Warn(
                    $"No present operator has signed the attributes of {it.OldName}. Run 'crux node assign {it.Node.Name}'."
                );
                hasFailed = true;
            }
        }
        return !hasFailed;
    }
}
