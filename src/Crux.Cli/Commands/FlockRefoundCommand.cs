using System.CommandLine;
using System.Globalization;
using Crux.Cli.Json;
using Crux.Cli.Text;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Registry;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux flock refound</c>: most voters are lost for good, and others vote in their place.</summary>
internal static class FlockRefoundCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var key = options.OperatorKey;
        var yes = new Option<bool>("--yes") { Description = "Make the change; without this, only show the plan" };
        var command = new TaughtCommand("refound", "Appoints new voters after a permanent loss of quorum.")
        {
            Examples =
            [
                ("crux flock refound --operator-key prod.operator", "who is missing, and who would vote"),
                ("crux flock refound --operator-key prod.operator --yes", "do it"),
            ],
        };
        command.NeedKey(options);
        command.Add(yes);
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            return run.AskAsync((node, stop) => RefoundAsync(run, node, parsed.GetValue(key)!, parsed.GetValue(yes), stop), token);
        });
        return command;
    }

    private static async Task<int> RefoundAsync(CommandRun run, NodeConnection node, string key, bool isMeant, CancellationToken cancellationToken)
    {
        var plan = await node.Operator.PlanRefoundingAsync(new PlanRefoundingRequest(), node.Within(cancellationToken));
        if (RefoundTerms.TryRead(plan.Payload.Span) is not { } terms)
            throw new Failure(ExitCode.Refused, "The node's plan can't be read: its version differs from crux's. Compare 'crux --version' with 'fulcrum --version'.");
        var members = (await node.Operator.ListMembersAsync(new ListMembersRequest(), node.Within(cancellationToken))).Members.ToDictionary(member => NodeId.Read(member.NodeId.Span), member => member.Name);
        if (isMeant)
            await OperatorOrders.GiveAsync(node, key, OrderKind.Refound, plan.Payload.Memory, cancellationToken);
        var answer = new RefoundJson(
            isMeant, terms.Lineage.ToString(), terms.FirstTerm,
            [.. plan.Former.Select(voter => new FormerVoterJson(voter.Name, Words.Hex(voter.NodeId), voter.Address, voter.Presence.ToString().ToLowerInvariant()))],
            [.. terms.VoterIds.Select(id => members.GetValueOrDefault(id, id.ToString()))]);
        run.Answer(() => answer, screen => Write(answer, screen));
        if (isMeant)
            return ExitCode.Ok;
        run.Warn("Nothing was done. If the voters are only partitioned or powered off, restore them instead: they could elect a second leader until the partition heals. If they are permanently lost, run it again with --yes.");
        return ExitCode.No;
    }

    private static void Write(RefoundJson answer, Terminal terminal)
    {
        terminal.Out.WriteLine($"lineage    {answer.Lineage}");
        if (answer.Former.Count == 0)
            terminal.Out.WriteLine("former     not known here: this node was started after they were lost");
        foreach (var voter in answer.Former)
            terminal.Out.WriteLine($"former     {OneLine.Of(voter.Name)} at {OneLine.Of(voter.Address)}: {voter.Presence}{(voter.Presence is "here" or "revoked" ? "" : "; if it comes back, it is a member but not a voter")}");
        terminal.Out.WriteLine($"voters     {OneLine.Of(string.Join(", ", answer.Voters))}");
        terminal.Out.WriteLine($"terms      from {answer.FirstTerm.ToString(CultureInfo.InvariantCulture)} on: a leader elected by the former voters is rejected");
    }
}
