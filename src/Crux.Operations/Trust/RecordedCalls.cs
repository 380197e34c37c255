using Crux.Machines.Trust;
using Crux.Protos;

namespace Crux.Operations.Trust;

/// <summary>The calls to a node's services that no rule allowed, and the rules that would allow them.</summary>
public static class RecordedCalls
{
    public static async Task<Outcome<CallsJson>> ListAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var reply = await node.Rules.GetCallsAsync(new GetCallsRequest(), node.Within(cancellationToken));
        var answer = new CallsJson([
            .. reply.Calls.Select(call => new CallJson(
                $"{call.Caller.Group}/{call.Caller.Name}",
                $"{call.Target.Group}/{call.Target.Name}",
                call.Path,
                call.Denied,
                call.Passed,
                call.Count,
                Words.At(call.FirstUnixMs),
                Words.At(call.LastUnixMs)
            )),
        ]);
        if (reply.Calls.Count == 0)
            await PointElsewhereAsync(session, node, "log", cancellationToken);
        return answer;
    }

    public static async Task<Outcome<ProposedRules>> ProposeAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var calls = (await node.Rules.GetCallsAsync(new GetCallsRequest(), node.Within(cancellationToken))).Calls;
        var sheet = await RuleSheet.ReadAsync(node, cancellationToken);
        var proposals = Proposals(sheet, calls);
        var page = FindPage(sheet, calls, proposals);
        var answer = new ProposedRules(proposals, HasCalls: calls.Count > 0, HasUnnameable: page is not null);
        session.Warn(page ?? "");
        if (calls.Count(call => !call.Passed && !call.Denied) is var refused and > 0)
            session.Warn(
                $"{refused} kind{(refused == 1 ? "" : "s")} of calls that match no rule {(refused == 1 ? "was" : "were")} refused, and what is refused is not proposed. See 'crux trust log', and 'crux trust allow' for those that should pass."
            );
        if (calls.Count == 0)
            await PointElsewhereAsync(session, node, "learn", cancellationToken);
        return answer;
    }

    public static async Task<Outcome<ChangedRules>> AcceptAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var keyPath = session.Options.KeyPath
            ?? throw new Failure(
                ExitCode.Usage,
                "Accepting the proposals changes the rules: name the operator's key with --operator-key FILE."
            );
        var sheet = await RuleSheet.ReadAsync(node, cancellationToken);
        var calls = (await node.Rules.GetCallsAsync(new GetCallsRequest(), node.Within(cancellationToken))).Calls;
        var proposals = Proposals(sheet, calls);
        if (proposals.Count == 0)
            throw new Failure(ExitCode.No, "There is nothing to accept. See 'crux trust log'.");
        List<RuleChange> changes = [.. proposals.Select(RuleChange.Add)];
        var (order, after) = await sheet.ChangeAsync(node, keyPath, changes, cancellationToken);
        var answer = new ChangedRules(order.Sequence, after.Revision, changes, node.Spread);
        sheet.WarnOfLost(session);
        session.Warn(FindPage(sheet, calls, proposals) ?? "");
        TrustTargets.TellOfModes(session, sheet.Group, sheet.Set, after, changes);
        return answer;
    }

    // Calls are noted where the called service runs, which is mostly not where the operator sits.
    private static async Task PointElsewhereAsync(
        Session session,
        NodeConnection node,
        string verb,
        CancellationToken cancellationToken
    )
    {
        var self = (await node.Operator.GetStatusAsync(new GetStatusRequest(), node.Within(cancellationToken)))
            .Node
            .NodeId;
        var elsewhere = await TrustTargets.ServedAsync(node, cancellationToken);
        if (elsewhere.Count > 0 && elsewhere.All(entry => entry.NodeId != self))
        {
            var first = elsewhere.OrderBy(entry => entry.Instance, StringComparer.Ordinal).First();
            session.Warn(
                $"No service runs on this node, and calls are recorded on the node of the called service: for example {first.Instance} at {first.NetId}. Ask there: 'crux trust {verb}' on that machine, or with --host {Words.HostOf(first.Address)}."
            );
        }
    }

    private static IReadOnlyList<TrustRule> Proposals(RuleSheet sheet, IReadOnlyCollection<CallKind> calls)
    {
        var seen = RuleProposals.Of(
            sheet.Set,
            calls.Where(call => call.Passed).Select(call => (Party(call.Caller), Party(call.Target), call.Path))
        );
        var expected = sheet.Reply.Expected.SelectMany(target =>
            RuleProposals.Of(sheet.Set, new(target.Group, target.Instance), target.Expects.Select(sheet.Party))
        );
        // Whom the author expects may use all methods; what was seen of them besides says no more.
        var all = expected.Distinct().ToList();
        return
        [
            .. all.Concat(seen.Where(rule => !all.Exists(wide => wide.From == rule.From && wide.To == rule.To)))
                .Order(),
        ];
    }

    // To propose the whole service for it would allow more than was seen.
    private static string? FindPage(RuleSheet sheet, IEnumerable<CallKind> calls, IReadOnlyList<TrustRule> proposals)
    {
        var after = sheet.Set.With([.. proposals.Select(RuleChange.Add)], out _) ?? sheet.Set;
        var pages = calls
            .Where(call =>
                call.Passed
                && !RuleProposals.CanName(call.Path)
                && RuleQuestion.Ask(after, Party(call.Caller), Party(call.Target), "/-/-").Verdict.Ground
                    == TrustGround.NoRule
            )
            .ToList();
        return pages is not [var first, .. var more]
            ? null
            : $"{Party(first.Caller)} asked {Party(first.Target)} for {first.Path}, which no rule can name{(more.Count > 0 ? $", and there are {more.Count} more like it in 'crux trust log'" : "")}: "
                + $"a strict service refuses that, unless all of it is allowed by 'crux trust allow {Party(first.Caller)} {Party(first.Target)}'.";
    }

    private static TrustParty Party(RuleParty party) => new(party.Group, party.Name);
}
