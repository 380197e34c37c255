using Crux.Backups;
using Crux.Backups.Volumes;
using Crux.Documents;
using Crux.Machines.Flock.Authority;
using Crux.Placement;
using Crux.Placement.Commands;
using Grpc.Core;

namespace Crux.Operations.Services;

/// <summary>The part of <c>crux audit</c> that lists the signed commands to single nodes.</summary>
internal static class CommandAudit
{
    /// <summary>The commands, and a warning if they can't be read. The orders must be shown even while the keepers are down.</summary>
    public static async Task<(List<AuditedCommandJson> Commands, string Warning)> ReadAsync(
        Session session,
        NodeConnection node,
        OrderSignatures signatures,
        CancellationToken cancellationToken
    )
    {
        var flock = (await node.GetAuthorityAsync(cancellationToken)).Reply;
        try
        {
            using var call = new CommandDesk.CommandDeskClient(node.Invoker).ListAudit(
                new() { TakesSummaries = true, WithRestores = true },
                deadline: DateTime.UtcNow + session.Timeout,
                cancellationToken: cancellationToken
            );
            return (
                await call
                    .ResponseStream.ReadAllAsync(cancellationToken)
                    .Select(entry => Read(entry, $"{flock.Bloc}/{flock.Flock}", signatures))
                    .ToListAsync(cancellationToken),
                ""
            );
        }
        catch (RpcException problem) when (!cancellationToken.IsCancellationRequested)
        {
            return (
                [],
                problem.StatusCode == StatusCode.Unimplemented
                    ? ""
                    : "Changes in hordes and uses of 'crux exec', 'crux cp', 'crux volume rm' and 'crux volume restore' are not shown, because the store did not answer. See 'crux info status'."
            );
        }
    }

    private static AuditedCommandJson Read(AuditedCommand entry, string flockId, OrderSignatures signatures)
    {
        if (entry.Summary.Length > 0)
            return new(
                Words.At(entry.UnixMs),
                entry.Node,
                entry.Operator,
                Verified: false,
                entry.Summary,
                [],
                ArgumentsHidden: true
            );
        var kind = entry.IsRestore ? BackupKeys.RestoreKind : CommandFormat.Kind;
        var signer =
            SignedDocument.TryRead(entry.Document.Memory, out var document)
            && document.FindProblem(kind, flockId, _ => OperatorRole.Operate) is null
                ? signatures.OperatorOf(document.SignerKey)
                : null;
        var command = entry.IsRestore ? null : CommandFormat.Read(entry.Document.Memory);
        var restore = entry.IsRestore ? RestoreOrders.Read(entry.Document.Memory) : null;
        var what =
            restore is not null ? RestoreOrders.Describe(restore)
            : command is null ? "unknown"
            : CommandFormat.Describe(command);
        return new(
            Words.At(entry.UnixMs),
            entry.Node,
            signer ?? entry.Operator,
            signer is not null,
            what,
            command is null ? [] : [.. CommandFormat.ArgumentsOf(command)]
        );
    }
}
