using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Flock;

namespace Crux.Cli.Commands;

/// <summary><c>crux flock accept-loss</c>: members beyond a partition will not come back.</summary>
internal static class FlockAcceptLossCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("accept-loss", "Removes all unreachable members when no majority is left to evict them. A removed node that is still alive rejoins.", Traits.OnNamedNode)
        {
            Examples = [("crux flock accept-loss --operator-key prod.operator", "after losing half of the machines; see 'crux members' first")],
        };
        command.NeedKey(options);
        command.Reads(terminal, options, _ => default(NoRequest))
            .Answers(FlockRecovery.AcceptLossAsync, loss => loss.Order, Write);
        return command;
    }

    private static void Write(Terminal terminal, NoRequest _, AcceptedLoss loss) =>
        terminal.Out.WriteLine($"{loss.Count} unreachable {(loss.Count == 1 ? "member is" : "members are")} given up.");
}
