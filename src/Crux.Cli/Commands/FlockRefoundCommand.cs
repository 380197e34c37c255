using System.CommandLine;
using System.Globalization;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Machines.Registry;
using Crux.Operations.Flock;

namespace Crux.Cli.Commands;

/// <summary><c>crux flock refound</c>: most voters are lost for good, and others vote in their place.</summary>
internal static class FlockRefoundCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var yes = new Option<bool>("--yes") { Description = "Make the change; without this, only show the plan" };
        var command = new TaughtCommand("refound", "Appoints new voters after a permanent loss of quorum.", Traits.OnNamedNode)
        {
            Examples =
            [
                ("crux flock refound --operator-key prod.operator", "who is missing, and who would vote"),
                ("crux flock refound --operator-key prod.operator --yes", "do it"),
            ],
        };
        command.NeedKey(options);
        command.Add(yes);
        command.Reads(terminal, options, values => values.Get(yes))
            .Answers(FlockRecovery.RefoundAsync, Write);
        return command;
    }

    private static void Write(Terminal terminal, bool _, RefoundJson answer)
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
