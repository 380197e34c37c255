using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;

namespace Crux.Cli.Commands;

/// <summary><c>crux flock</c>: what becomes of the flock as a whole.</summary>
internal static class FlockCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) => new TaughtCommand("flock", "Seals the flock, merges it into another, or recovers it from a loss of quorum.")
    {
        FlockShowCommand.Create(terminal, options),
        FlockSealCommand.Create(terminal, options),
        FlockAbsorbCommand.Create(terminal, options),
        FlockAcceptLossCommand.Create(terminal, options),
        FlockRefoundCommand.Create(terminal, options),
    };
}
