using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;

namespace Crux.Cli.Manifests;

/// <summary><c>crux manifest</c>: the settings of applications.</summary>
internal static class ManifestCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) =>
        new TaughtCommand("manifest", "Reads and changes the settings of applications.", Traits.InHorde)
        {
            ManifestWriteCommands.CreateSet(terminal, options),
            ManifestReadCommands.CreateGet(terminal, options),
            ManifestWriteCommands.CreateUnset(terminal, options),
            ManifestWriteCommands.CreateImport(terminal, options),
            ManifestReadCommands.CreateExport(terminal, options),
            ManifestReadCommands.CreateHistory(terminal, options),
            ManifestWriteCommands.CreateRevert(terminal, options),
            ManifestExplainCommand.Create(terminal, options),
            ManifestReadCommands.CreateList(terminal, options),
            ManifestWriteCommands.CreateDelete(terminal, options),
        };

    public static Argument<string> AppArgument() =>
        new("APP") { Description = "The application's api name, such as shop4" };

    /// <exception cref="Failure">It is no name.</exception>
    public static string GetApp(this Values values, Argument<string> app) =>
        values.Get(app) is { } name && NameRules.Holds(name)
            ? name
            : throw Values.Misuse($"The first argument must be the application's name, with {NameRules.InWords}");
}
