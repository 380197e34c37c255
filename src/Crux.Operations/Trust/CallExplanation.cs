using Crux.Hordes;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Trust;
using Grpc.Core;

namespace Crux.Operations.Trust;

/// <summary>Says whether the rules allow a call, and why.</summary>
public static class CallExplanation
{
    public static async Task<Outcome<CallRuling>> ExplainAsync(
        Session session,
        SupposedCall call,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var (from, to, method) = call;
        var sheet = await RuleSheet.ReadAsync(node, cancellationToken);
        var (caller, target) = (sheet.Party(from), sheet.Party(to).AsService());
        if (
            (method is not null && (!TrustRule.IsMethod(method) || method.EndsWith('*')))
            || !caller.IsNamed
            || !target.IsNamed
        )
            throw new Failure(
                ExitCode.Usage,
                "Name one caller, one service and one method or none: crux trust why web galumph2 galumph.Galumph/Greet."
            );
        if (sheet is { Reply.Missing: true, Source: null })
            throw new Failure(
                ExitCode.Refused,
                "The flock has rules, but this node has none: run the command on another node. See 'crux doctor'."
            );
        method = method is null ? null : WhyHints.InFull(sheet.Set, caller, target, method);
        // Without a method: one that no rule can name, so that only rules about all methods speak of it.
        var path =
            method is null ? "/-/-"
            : method.Contains('/', StringComparison.Ordinal) ? $"/{method}"
            : $"/-/{method}";
        var question = RuleQuestion.Ask(
            sheet.Set,
            caller,
            target,
            path,
            target.Group == sheet.Group ? null : await FindAccessAsync(node, target.Group, cancellationToken)
        );
        var leavesHorde =
            caller.Group != sheet.Group
            && target.Group == sheet.Group
            && !HordeRules.MayCallOwnGroup(sheet.Set, caller, target);
        if (leavesHorde && question.Verdict is { Ground: TrustGround.NoRule, IsPermitted: true })
        {
            question = question with { Verdict = question.Verdict with { Mode = TrustMode.Strict } };
            session.Warn(
                $"{HordeRules.DescribeMissingRule(caller, target)} This does not hold for a process that you start yourself, "
                    + "or for a version that is older than this default."
            );
        }

        var isPermitted = question.Verdict.IsPermitted && !IsForNeighbours(question, method);
        var partial = method is null ? RuleQuestion.AboutSome(sheet.Set, caller, target) : [];
        var bans = sheet.Set.Bans.Where(ban => IsAbout(ban, caller.Name, target.Name)).ToList();
        var misses = question.Misses.Replace(path, method ?? "all methods", StringComparison.Ordinal);
        var isBuiltIn =
            question.Deciding is { } deciding
            && (BuiltInRules.All.Contains(deciding) || !sheet.Set.Rules.Contains(deciding));
        var answer = new CallRuling(
            new WhyJson(
                isPermitted,
                question.Verdict.Ground switch
                {
                    TrustGround.Allowed => "allowed",
                    TrustGround.Denied => "denied",
                    _ => "noRule",
                },
                RuleSheet.Word(question.Verdict.Mode),
                question.Deciding is null ? null : RuleJson.Of(question.Deciding, isBuiltIn),
                question.Nearest is null ? null : RuleJson.Of(question.Nearest),
                misses,
                [.. partial.Select(rule => RuleJson.Of(rule))],
                [.. bans.Select(KeyBanJson.Of)]
            ),
            question,
            partial,
            caller,
            target,
            method,
            IsForNeighbours(question, method)
        );
        foreach (var hint in WhyHints.Of(sheet, caller, target, path))
            session.Warn(hint);
        foreach (var ban in bans)
            session.Warn(
                $"An operator has revoked {ban}, by revision {ban.Since}: {(ban.IsForGood ? "whatever the rules say, they connect to nobody until 'crux trust restore'" : "keys signed before that connect to nobody, whatever the rules say; newer keys are valid")}."
            );
        foreach (var unknown in await TrustTargets.UnknownAsync(node, sheet.Group, [target], cancellationToken))
            session.Warn(
                $"Nothing called '{unknown}' is registered now: this answer would apply if it were. See 'crux services' for what there is."
            );
        return new(answer, isPermitted ? ExitCode.Ok : ExitCode.No);
    }

    private static bool IsForNeighbours(RuleQuestion question, string? method) =>
        question.Verdict.Ground == TrustGround.NoRule && $"/{method}" == CallerRules.QuitPath;

    private static bool IsAbout(Machines.Trust.KeyBan ban, string caller, string target) =>
        (ban.Service == caller && (ban.To.Length == 0 || ban.To == target || ban.To == TrustParty.ApiOf(target)))
        || (ban.To.Length == 0 && (ban.Service == target || TrustParty.ApiOf(ban.Service) == target));

    /// <summary>What the peers of a horde may call, by the node's word; null if there is no such horde.</summary>
    private static async Task<IEnumerable<PeerAccess>?> FindAccessAsync(
        NodeConnection node,
        string horde,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var book = HordeBook.Of(
                (
                    await new HordeDesk.HordeDeskClient(node.Invoker).ReadAsync(
                        new() { Full = true },
                        node.Within(cancellationToken)
                    )
                ).Entries
            );
            var flock = await node.GetAuthorityAsync(cancellationToken);
            var hordes = new HordeAuthority(book, $"{flock.Reply.Bloc}/{flock.Reply.Flock}", key =>
                key == flock.Root
                    ? OperatorRole.Root
                    : OperatorOrders.RosterOf(flock.Reply).Find(key)?.Role ?? OperatorRole.None
            );
            return book.Hordes.ContainsKey(horde) ? hordes.ListAccess()[horde] : null;
        }
        catch (RpcException problem) when (problem.StatusCode is StatusCode.FailedPrecondition)
        {
            return null;
        }
    }
}
