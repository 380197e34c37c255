using Crux.Machines.Trust;

namespace Crux.Operations.Trust;

/// <summary>Lists and changes the rules of who may call whom.</summary>
public static class AccessRules
{
    public static async Task<Outcome<RuleListing>> ListAsync(
        Session session,
        bool all,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var sheet = await RuleSheet.ReadAsync(node, cancellationToken);
        var rules = (all ? BuiltInRules.All : [])
            .Select(rule => (Rule: rule, BuiltIn: true))
            .Concat(sheet.Set.Rules.Select(rule => (Rule: rule, BuiltIn: false)))
            .ToList();
        var mode = RuleSheet.ModeOf(sheet.Set);
        var answer = new RuleListing(sheet, mode, rules);
        if (all)
            session.Warn(
                "Rules about crux.reeve, crux.steward and crux.healthminder are for information only: the TLS handshake between members controls access to them."
            );
        if (sheet.Reply.Missing)
            session.Warn(
                sheet.Source is null
                    ? "This node has lost the rules: its services refuse all calls until another member sends them."
                    : "Newer rules exist but have not arrived yet; these apply until then."
            );
        if (sheet.Reply.NotKept.Length > 0)
            session.Warn($"The rules are in effect, but are not saved on this node's disk: {sheet.Reply.NotKept}");
        return answer;
    }

    public static Task<Outcome<ChangedRules>> AddAsync(
        Session session,
        NewRule rule,
        CancellationToken cancellationToken
    ) =>
        ChangeAsync(
            session,
            sheet =>
            {
                var (caller, target, named) = (sheet.Party(rule.From), sheet.Party(rule.To).AsService(), rule.Methods);
                if (named.FirstOrDefault(method => !TrustRule.IsMethod(method)) is { } wrong)
                    throw new Failure(
                        ExitCode.Usage,
                        $"'{wrong}' is no method: write 'Greet', 'galumph.Galumph/Greet' or 'galumph.Galumph/*'."
                    );
                if (named.Length > TrustRule.MaxMethods)
                    throw new Failure(
                        ExitCode.Usage,
                        $"A rule names at most {TrustRule.MaxMethods} methods: name the gRPC service, or write two rules."
                    );
                return [RuleChange.Add(new TrustRule(rule.Effect, caller, target, named))];
            },
            cancellationToken
        );

    public static Task<Outcome<ChangedRules>> DropAsync(
        Session session,
        string[] ids,
        CancellationToken cancellationToken
    ) =>
        ChangeAsync(
            session,
            sheet =>
                [
                    .. ids.Select(id =>
                        RuleChange.Drop(
                            sheet.Set.Rules.FirstOrDefault(rule => RuleSheet.IdOf(rule) == id)
                                ?? throw new Failure(
                                    ExitCode.Refused,
                                    $"There is no rule {id}. See 'crux trust rules'."
                                )
                        )
                    ),
                ],
            cancellationToken
        );

    public static Task<Outcome<ChangedRules>> SetModeAsync(
        Session session,
        NewTrustMode request,
        CancellationToken cancellationToken
    ) =>
        ChangeAsync(
            session,
            sheet =>
            {
                var whose = request.Target is { } named
                    ? sheet.Party(named).AsService()
                    : new TrustParty(TrustParty.Any, TrustParty.Any);
                return [RuleChange.SetMode(whose, request.Mode)];
            },
            cancellationToken
        );

    /// <summary>Signs the changes, gives them to the flock, and warns of what they do besides.</summary>
    public static async Task<ChangedRules> GiveAsync(
        Session session,
        RuleSheet sheet,
        IReadOnlyList<RuleChange> wanted,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var (order, after) = await sheet.ChangeAsync(node, session.KeyPath, wanted, cancellationToken);
        sheet.WarnOfLost(session);
        TrustTargets.TellOfModes(session, sheet.Group, sheet.Set, after, wanted);
        foreach (
            var unknown in await TrustTargets.UnknownAsync(
                node,
                sheet.Group,
                TrustTargets.Named(wanted),
                cancellationToken
            )
        )
            session.Warn(
                $"Nothing called '{unknown}' is registered now. If the name is wrong, undo the change: 'crux trust rules', then 'crux trust drop ID' or 'crux trust mode unset NAME'. See 'crux services' for what there is."
            );
        return new(order.Sequence, after.Revision, wanted, node.Spread);
    }

    private static async Task<Outcome<ChangedRules>> ChangeAsync(
        Session session,
        Func<RuleSheet, IReadOnlyList<RuleChange>> changes,
        CancellationToken cancellationToken
    )
    {
        var sheet = await RuleSheet.ReadAsync(session.Node, cancellationToken);
        return await GiveAsync(session, sheet, changes(sheet), cancellationToken);
    }
}
