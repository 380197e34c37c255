using Crux.Backups;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Trust;
using Crux.Operations.Services;
using Crux.Operations.Trust;
using Crux.Protos;
using KeyBan = Crux.Machines.Trust.KeyBan;

namespace Crux.Operations.Backups;

/// <summary>The operators, trust rules and admission of a backed-up site. Their orders name the old flock, so they are given again.</summary>
/// <param name="IsProven">Whether the root key's signatures cover them. Any node could have written the backup.</param>
internal sealed record SiteAuthority(OperatorRoster Operators, RuleSet Rules, bool NeedsApproval, bool IsProven)
{
    /// <summary>The nodes that were revoked or denied, by the orders that a new member would have learned of.</summary>
    public IReadOnlyDictionary<NodeId, OrderKind> ShutOut { get; init; } = new Dictionary<NodeId, OrderKind>();

    /// <summary>The revoked keys of services.</summary>
    public IReadOnlyList<KeyBan> Bans { get; init; } = Rules.Bans;

    public static SiteAuthority Of(SiteContents contents, byte[] rootKey)
    {
        var reply = Messages.TryParse(GetAuthorityReply.Parser, contents.Authority.Memory);
        SignedRules? rules = null;
        if (
            reply is null
            || !reply.OperatorKey.Span.SequenceEqual(rootKey)
            || !(contents.Rules.IsEmpty || SignedRules.TryRead(contents.Rules.Span, out rules))
        )
            throw new Failure(
                ExitCode.Refused,
                "The backup's operators or rules can't be read. Choose another snapshot with --snapshot."
            );
        using var claimed = new ClaimedAuthority(reply);
        var operators = OperatorOrders.RosterOf(reply);
        var areOperatorsProven = claimed.RosterOrder?.Payload.Span.SequenceEqual(operators.ToPayload())
            ?? operators.Operators.IsEmpty;
        var needsApproval =
            claimed.Standing.FirstOrDefault(order => order.Kind == OrderKind.Admission) is { Payload.Span: [1] };
        var isProven = areOperatorsProven && (rules is null || claimed.Stands(rules.Order));
        return new(operators, rules?.Rules ?? RuleSet.Empty, needsApproval, isProven)
        {
            ShutOut = FindShutOut(claimed.Standing),
        };
    }

    /// <summary>For an older snapshot: no key or node gets more than it has in the newest.</summary>
    public SiteAuthority LimitedBy(SiteAuthority newest)
    {
        var operators = OperatorRoster.Empty;
        foreach (var entry in Operators.Operators)
        {
            if (newest.Operators.Find(entry.Key) is { } later)
                operators = operators.With(later.Role < entry.Role ? entry with { Role = later.Role } : entry, out _)
                    ?? operators;
        }
        return this with
        {
            Operators = operators,
            NeedsApproval = NeedsApproval || newest.NeedsApproval,
            ShutOut = newest.ShutOut.UnionBy(ShutOut, it => it.Key).ToDictionary(),
            Bans = [.. newest.Bans, .. Bans.Where(ban => !newest.Bans.Any(ban.IsSamePlace))],
        };
    }

    public async Task RestoreShutOutAsync(BackupClient client, string keyPath)
    {
        var present = await client.Node.Operator.GetKeysAsync(
            new GetKeysRequest(),
            client.Node.Within(client.Cancellation)
        );
        foreach (
            var kind in ShutOut
                .ExceptBy(present.ShutOut.Select(it => NodeId.Read(it.NodeId.Span)), it => it.Key)
                .GroupBy(it => it.Value)
        )
        {
            foreach (var ids in kind.Select(it => it.Key).Chunk(OrderNodes.MaxNodes))
                await OperatorOrders.GiveAsync(
                    client.Node,
                    keyPath,
                    kind.Key,
                    OrderNodes.Write(ids),
                    client.Cancellation
                );
        }
    }

    public async Task RestoreOperatorsAsync(BackupClient client, string keyPath)
    {
        var present = (await client.Node.GetAuthorityAsync(client.Cancellation)).Reply;
        if (!OperatorOrders.RosterOf(present).ToPayload().SequenceEqual(Operators.ToPayload()))
            await OperatorOrders.GiveAsync(
                client.Node,
                keyPath,
                OrderKind.Operators,
                Operators.ToPayload(),
                client.Cancellation,
                null,
                present.Roster
            );
    }

    public async Task RestoreRulesAsync(BackupClient client, string keyPath, IReadOnlyCollection<NodeId> members)
    {
        var sheet = await RuleSheet.ReadAsync(client.Node, client.Cancellation);
        List<RuleChange> changes =
        [
            .. Rules
                .Rules.ExceptBy(sheet.Set.Rules.Select(rule => $"{rule}"), rule => $"{rule}")
                .Select(RuleChange.Add),
            .. Rules.Modes.Except(sheet.Set.Modes).Select(mode => RuleChange.SetMode(mode.Key, mode.Value)),
            // The revisions of the rules start again, so they no longer tell the old keys of a node that is gone from newer ones.
            .. Bans.Where(ban => !sheet.Set.Bans.Any(ban.IsSamePlace))
                .Select(ban =>
                    RuleChange.BanKeys(ban with { IsForGood = ban.IsForGood || !members.Contains(ban.Node) })
                ),
        ];
        if (changes.Count > 0)
            await sheet.ChangeAsync(client.Node, keyPath, changes, client.Cancellation);
    }

    public async Task RestoreAdmissionAsync(BackupClient client, string keyPath)
    {
        var present = await client.Node.Operator.GetKeysAsync(
            new GetKeysRequest(),
            client.Node.Within(client.Cancellation)
        );
        if (NeedsApproval && !present.NeedsApproval)
            await OperatorOrders.GiveAsync(
                client.Node,
                keyPath,
                OrderKind.Admission,
                new byte[] { 1 },
                client.Cancellation
            );
    }

    // The newest order about a node counts, unless an older one was given with the role trust and it was not.
    private static Dictionary<NodeId, OrderKind> FindShutOut(IEnumerable<OperatorOrder> orders) =>
        orders
            .Where(order => order.Kind is OrderKind.Approve or OrderKind.Deny or OrderKind.Revoke)
            .OrderByDescending(order => (order.IsFirm, order.Sequence))
            .SelectMany(
                order => OrderNodes.Read(order.Payload.Span),
                (order, id) => KeyValuePair.Create(id, order.Kind)
            )
            .DistinctBy(it => it.Key)
            .Where(it => it.Value != OrderKind.Approve)
            .ToDictionary();
}
