using System.CommandLine;
using Crux.Machines.Trust;
using Google.Protobuf;

namespace Crux.Cli.Commands;

/// <summary><c>crux trust revoke NODE --service</c> and <c>restore</c>: the keys of one service or client on a node.</summary>
internal static class TrustKeyCommands
{
    public static TaughtCommand CreateRestore(Terminal terminal, GlobalOptions options)
    {
        var nodes = new Argument<string[]>("NODE") { Description = NodeNames.InWords, Arity = ArgumentArity.OneOrMore };
        var service = new Option<string>("--service") { Description = "The instance or client that was named", Required = true, HelpName = "NAME" };
        var to = new Option<string?>("--to") { Description = "The api or instance that was named, if one was", HelpName = "NAME" };
        var command = new TaughtCommand("restore", "Undoes 'crux trust revoke NODE --service'. Old keys that were not replaced become valid again, so do not use it after a theft.")
        {
            Examples = [("crux trust restore node17 --service web --operator-key prod.operator", "after '--for-good'")],
        };
        command.Add(nodes);
        command.Add(service);
        command.Add(UnsetVariable.Refuse(to));
        command.NeedKey(options);
        command.SetAction((parsed, token) => RestoreAsync(
            new CommandRun(terminal, options, parsed), parsed.GetValue(options.OperatorKey)!, new(parsed.GetValue(nodes)!, parsed.GetValue(service)!, parsed.GetValue(to) ?? "", ForGood: false), token));
        return command;
    }

    /// <summary>Takes keys back.</summary>
    public static Task<int> RevokeAsync(CommandRun run, string keyPath, RevokedService keys, CancellationToken token) => ChangeAsync(
        run,
        keyPath,
        keys,
        RuleChange.BanKeys,
        async (node, changes, stop) =>
        {
            var isUnknown = await KeyNameDoubt.WarnAsync(run, node, keys.Service, [.. changes.Select(change => ByteString.CopyFrom(change.Ban!.Node.ToArray()))], stop);
            return await IsToNobodyAsync(run, node, changes[0].Ban!.To, stop) || isUnknown ? ExitCode.No : ExitCode.Ok;
        },
        token);

    private static Task<int> RestoreAsync(CommandRun run, string keyPath, RevokedService keys, CancellationToken token) =>
        ChangeAsync(run, keyPath, keys, RuleChange.LiftBan, (_, _, _) => Task.FromResult(ExitCode.Ok), token);

    private static Task<int> ChangeAsync(
        CommandRun run, string keyPath, RevokedService keys, Func<KeyBan, RuleChange> change, Func<NodeConnection, IReadOnlyList<RuleChange>, CancellationToken, Task<int>> afterwards, CancellationToken token)
    {
        if (!NameRules.Holds(keys.Service) || (keys.To.Length > 0 && !NameRules.Holds(keys.To)))
            return Task.FromResult(run.Fail(ExitCode.Usage, $"--service is an instance ('galumph2_3') or a client's name, --to an api or an instance; each needs {NameRules.InWords}."));
        var to = new TrustParty(TrustParty.Any, keys.To).AsService().Name;
        return TrustChangeCommands.ChangeAsync(
            run,
            keyPath,
            async (node, sheet, stop) => [.. (await NodeNames.FindAsync(node, keys.Nodes, stop)).Select(id => change(NoMilder(new KeyBan(id, keys.Service, to, Since: 0, keys.ForGood), sheet.Set)))],
            afterwards,
            token);
    }

    // A ban takes the place of the one before, and only 'restore' is to end one that is for good.
    private static KeyBan NoMilder(KeyBan ban, RuleSet rules) => ban with { IsForGood = ban.IsForGood || rules.Bans.Any(held => held.IsForGood && held.IsSamePlace(ban)) };

    // One letter wrong voids no key, and looks like success.
    private static async Task<bool> IsToNobodyAsync(CommandRun run, NodeConnection node, string to, CancellationToken cancellationToken)
    {
        if (to.Length == 0 || !(await TrustTargets.UnknownAsync(node, TrustParty.Any, [new(TrustParty.Any, to)], cancellationToken)).Any())
            return false;
        run.Warn($"Nothing called '{to}' is registered now. If the name is wrong, the keys that you meant are still valid. See 'crux services' for what there is.");
        return true;
    }
}
