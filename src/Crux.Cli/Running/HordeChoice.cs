using Crux.Operations;

namespace Crux.Cli.Running;

/// <summary>Decides in which horde a command acts.</summary>
internal static class HordeChoice
{
    /// <exception cref="Failure">A command with <see cref="Traits.ChangesNamed"/> got a full name.</exception>
    public static void DemandShortName(string command, string firstArgument)
    {
        if (HordeNames.HordeOf(firstArgument) is { Length: > 0 } horde)
            throw new Failure(
                ExitCode.Usage,
                $"Give the horde as an option: crux {command} {HordeNames.LocalOf(firstArgument)} --horde {horde}"
            );
    }

    /// <summary>Empty for none.</summary>
    /// <exception cref="Failure">The option is given to a command that would ignore it, or the name is not valid.</exception>
    public static string Of(string command, bool isInHorde, string? option, string? variable)
    {
        if (!isInHorde)
        {
            return option is null
                ? ""
                : throw new Failure(
                    ExitCode.Usage,
                    $"'crux {command}' concerns the whole flock, so it takes no --horde.{(command.StartsWith("trust", StringComparison.Ordinal) ? " Write HORDE/NAME in a rule." : "")}"
                );
        }
        // The flock's own name is valid too, and follows the wider rule.
        return (option ?? variable ?? "") is var horde && (horde.Length == 0 || NameRules.Holds(horde))
            ? horde
            : throw new Failure(
                ExitCode.Usage,
                $"The name of a horde needs {HordeNames.InWords}. Check --horde and {HordeNames.Variable}."
            );
    }
}
