namespace Crux.Cli.Hordes;

/// <summary>Decides in which horde a command acts.</summary>
internal static class HordeChoice
{
    /// <summary>These commands and their subcommands. The others concern the whole flock.</summary>
    private static readonly string[] Commands =
    [
        "run", "begat", "publish", "plan", "apply", "update", "delete", "restart", "job", "jobs", "ps", "logs", "exec", "connect", "ingress", "why", "whatif", "lists", "muster", "services", "lookup", "health",
        "manifest", "secret set", "secret allow", "volume", "backup status", "files ls", "files get", "dashboard", "top", "events", "calls", "log", "audit", "horde show", "horde operator", "horde peer",
    ];

    /// <summary>Commands whose first argument names what they change. A node audits these only if the call names the horde.</summary>
    private static readonly string[] Changes =
    [
        "update", "update pause", "update resume", "update promote", "update revert", "delete", "restart", "job run",
        "manifest set", "manifest unset", "manifest import", "manifest revert", "manifest delete", "secret set", "secret allow",
    ];

    /// <exception cref="Failure">A command that changes something got a full name.</exception>
    public static void DemandShortName(string command, string? firstArgument)
    {
        if (firstArgument is not null && Changes.Contains(command) && HordeNames.HordeOf(firstArgument) is { Length: > 0 } horde)
            throw new Failure(ExitCode.Usage, $"Give the horde as an option: crux {command} {HordeNames.LocalOf(firstArgument)} --horde {horde}");
    }

    /// <summary>Empty for none.</summary>
    /// <exception cref="Failure">The option is given to a command that would ignore it, or the name is not valid.</exception>
    public static string Of(string command, string? option, string? variable)
    {
        if (!Commands.Any(known => $"{command} ".StartsWith($"{known} ", StringComparison.Ordinal)))
        {
            return option is null ? ""
                : throw new Failure(ExitCode.Usage, $"'crux {command}' concerns the whole flock, so it takes no --horde.{(command.StartsWith("trust", StringComparison.Ordinal) ? " Write HORDE/NAME in a rule." : "")}");
        }
        // The flock's own name is valid too, and follows the wider rule.
        return (option ?? variable ?? "") is var horde && (horde.Length == 0 || NameRules.Holds(horde)) ? horde
            : throw new Failure(ExitCode.Usage, $"The name of a horde needs {HordeNames.InWords}. Check --horde and {HordeNames.Variable}.");
    }
}
