using Crux.Machines.Flock.Authority;
using Crux.Machines.Trust;
using Crux.Operations.Services;
using Crux.Protos;

namespace Crux.Operations.Trust;

/// <summary>Lists what operators ordered, as one node has it, and verifies it.</summary>
public static class OrderAudit
{
    public static async Task<Outcome<AuditListing>> ReadAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        if (node.Horde.Length > 0)
            return new AuditListing(
                new([], "", [], await HordeAudit.ReadAsync(node, cancellationToken)),
                IsOfHorde: true
            );

        var keyPath = session.Options.KeyPath;
        var reply = await node.Rules.GetAuditAsync(new GetAuditRequest(), node.Within(cancellationToken));
        var claimed = await node.GetAuthorityAsync(cancellationToken);
        var isDisputed =
            keyPath is not null && (await node.GetScrutinyAsync(keyPath, cancellationToken)).IsRootDisputed;
        using var signatures = new OrderSignatures(isDisputed ? default : claimed.Reply.OperatorKey.Memory);
        signatures.Learn(claimed.Standing);
        var read = reply
            .Entries.Select(entry =>
                (entry.TakenUnixMs, Order: OperatorOrder.TryRead(entry.Order.Span, out var order) ? order : null)
            )
            .ToList();
        signatures.Learn(read.Select(it => it.Order).OfType<OperatorOrder>());
        var names = read.Exists(it => it.Order is { } order && NamesNodes(order))
            ? await NodeNames.KnownAsync(node, cancellationToken)
            : [];
        var overruled = RuleHistory.FindOverruled(read.Select(it => it.Order).OfType<OperatorOrder>()).ToHashSet();
        var orders = read.Select(it => Read(it.TakenUnixMs, it.Order, signatures, overruled, names)).ToList();
        var (commands, unread) = await CommandAudit.ReadAsync(session, node, signatures, cancellationToken);
        var ofHordes = unread.Length > 0 ? [] : await HordeAudit.ReadAsync(node, cancellationToken);
        var answer = new AuditListing(new AuditJson(orders, reply.Problem, commands, ofHordes), IsOfHorde: false);
        session.Warn(reply.Problem);
        session.Warn(unread);
        if (isDisputed)
            session.Warn(
                $"The node names the root key {claimed.Root}, but {keyPath} has recorded another, so no order is verified. Compare 'crux operator list' on other members."
            );
        return new(
            answer,
            orders.TrueForAll(order => order.Verified)
            && commands.TrueForAll(command => command.Verified || command.ArgumentsHidden)
                ? ExitCode.Ok
                : ExitCode.No
        );
    }

    private static AuditOrderJson Read(
        long takenUnixMs,
        OperatorOrder? order,
        OrderSignatures signatures,
        HashSet<OperatorOrder> overruled,
        Dictionary<NodeId, string> names
    ) =>
        order is null
            ? new(Words.At(takenUnixMs), 0, "", "unknown", "an order of another version of crux", "", false, false, [])
            : new(
                Words.At(takenUnixMs),
                order.Sequence,
                order.Id.ToString(),
                Word(order.Kind),
                WhatOf(order),
                signatures.NameOf(order),
                signatures.IsRight(order),
                overruled.Contains(order),
                NamesNodes(order)
                    ?
                    [
                        .. NodesOf(order)
                            .Select(id => new OrderedNodeJson(id.ToString(), names.GetValueOrDefault(id, ""))),
                    ]
                    : []
            );

    private static bool NamesNodes(OperatorOrder order) =>
        order.Kind
            is OrderKind.Approve
                or OrderKind.Deny
                or OrderKind.Revoke
                or OrderKind.Exclude
                or OrderKind.RotateKeys
                or OrderKind.AcceptLoss
                or OrderKind.Members;

    // The first of a loss is the node that found it, and lives.
    private static IEnumerable<NodeId> NodesOf(OperatorOrder order) =>
        OrderNodes.Read(order.Payload.Span).Skip(order.Kind == OrderKind.AcceptLoss ? 1 : 0);

    private static string Word(OrderKind kind) =>
        Enum.IsDefined(kind) ? char.ToLowerInvariant(kind.ToString()[0]) + kind.ToString()[1..] : $"kind{(byte)kind}";

    private static string WhatOf(OperatorOrder order) =>
        order.Kind switch
        {
            OrderKind.Rules when RuleOrder.TryRead(order.Payload.Span, out var rules) =>
                $"revision {rules.Revision}: {rules}",
            OrderKind.Seal when SealTerms.TryRead(order.Payload.Span, out var terms) => terms.IsSolo
                ? "alone"
                : $"{terms.Expect} nodes at least",
            OrderKind.Admission => order.Payload.Span is [1]
                ? "the operator approves each node"
                : "the flock file suffices",
            OrderKind.AcceptLoss when !NodesOf(order).Any() => "all that were unreachable",
            _ when NamesNodes(order) => string.Join(", ", NodesOf(order)),
            OrderKind.Refound when RefoundTerms.TryRead(order.Payload.Span) is { } terms =>
                $"voters {string.Join(", ", terms.VoterIds)} from term {terms.FirstTerm}",
            OrderKind.Operators when OperatorRoster.TryRead(order.Payload.Span, out var roster) => roster.ToString(),
            OrderKind.Uphold => $"{UpheldOrders.Read(order.Payload.Span).Count} orders of former operators",
            OrderKind.Absorb => Convert.ToHexStringLower(order.Payload.Span),
            _ => "",
        };
}
