using Crux.Backups;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Trust;
using Crux.Protos;

namespace Crux.Cli.Backups;

/// <summary>The operators, trust rules and admission of a backed-up site. Their orders name the old flock, so they are given again.</summary>
/// <param name="IsProven">Whether the root key's signatures cover them. Any node could have written the backup.</param>
internal sealed record SiteAuthority(OperatorRoster Operators, RuleSet Rules, bool NeedsApproval, bool IsProven)
{
    public static SiteAuthority Of(SiteContents contents, byte[] rootKey)
    {
        var reply = Messages.TryParse(GetAuthorityReply.Parser, contents.Authority.Memory);
        SignedRules? rules = null;
        if (reply is null || !reply.OperatorKey.Span.SequenceEqual(rootKey) || !(contents.Rules.IsEmpty || SignedRules.TryRead(contents.Rules.Span, out rules)))
            throw new Failure(ExitCode.Refused, "The backup's operators or rules can't be read. Choose another snapshot with --snapshot.");
        using var claimed = new ClaimedAuthority(reply);
        var operators = OperatorOrders.RosterOf(reply);
        var areOperatorsProven = claimed.RosterOrder?.Payload.Span.SequenceEqual(operators.ToPayload()) ?? operators.Operators.IsEmpty;
        var needsApproval = claimed.Standing.FirstOrDefault(order => order.Kind == OrderKind.Admission) is { Payload.Span: [1] };
        return new(operators, rules?.Rules ?? RuleSet.Empty, needsApproval, areOperatorsProven && (rules is null || claimed.Stands(rules.Order)));
    }

    public async Task RestoreOperatorsAsync(BackupClient client, string keyPath)
    {
        var present = (await client.Node.GetAuthorityAsync(client.Cancellation)).Reply;
        if (!OperatorOrders.RosterOf(present).ToPayload().SequenceEqual(Operators.ToPayload()))
            await OperatorOrders.GiveAsync(client.Node, keyPath, OrderKind.Operators, Operators.ToPayload(), client.Cancellation, null, present.Roster);
    }

    public async Task RestoreRulesAsync(BackupClient client, string keyPath)
    {
        var sheet = await RuleSheet.ReadAsync(client.Node, client.Cancellation);
        List<RuleChange> changes =
        [
            .. Rules.Rules.ExceptBy(sheet.Set.Rules.Select(rule => $"{rule}"), rule => $"{rule}").Select(RuleChange.Add),
            .. Rules.Modes.Except(sheet.Set.Modes).Select(mode => RuleChange.SetMode(mode.Key, mode.Value)),
        ];
        if (changes.Count > 0)
            await sheet.ChangeAsync(client.Node, keyPath, changes, client.Cancellation);
    }

    public async Task RestoreAdmissionAsync(BackupClient client, string keyPath)
    {
        var present = await client.Node.Operator.GetKeysAsync(new GetKeysRequest(), client.Node.Within(client.Cancellation));
        if (NeedsApproval && !present.NeedsApproval)
            await OperatorOrders.GiveAsync(client.Node, keyPath, OrderKind.Admission, new byte[] { 1 }, client.Cancellation);
    }
}
