using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Manifests;

namespace Crux.Cli.Manifests;

/// <summary><c>crux manifest explain</c>: asks the running processes which layer gives them a value.</summary>
internal static class ManifestExplainCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var argument = new Argument<string>("KEY") { Description = "Any key of the application's configuration" };
        var app = ManifestCommand.AppArgument();
        var command = new TaughtCommand(
            "explain",
            "Shows which layer gives each running C# process a value: command line, environment, manifest or file.",
            Traits.OnlyReads
        )
        {
            Arguments = { app, argument },
            Examples = [("crux manifest explain shop4 Db:Host", "why did my change have no effect?")],
        };
        command
            .Reads(terminal, options, values => new SettingQuery(values.GetApp(app), values.GetNonEmpty(argument)!))
            .Answers(SettingOrigins.ExplainAsync, (screen, _, origin) => Print(origin, screen));
        return command;
    }

    private static void Print(SettingOriginJson origin, Terminal terminal)
    {
        var held =
            origin.Secret ? $"has the secret {origin.Key}"
            : origin.Value is null ? $"does not have {origin.Key}"
            : $"has {origin.Key} = {ManifestText.Preview(origin.Value).Text}";
        terminal.Out.WriteLine(
            origin.Version == 0 ? $"{origin.App} has no manifest." : $"Version {origin.Version} of the manifest {held}"
        );
        if (origin.Processes.Count == 0)
        {
            terminal.Out.WriteLine("No running process reads it with AddCruxManifest().");
            return;
        }
        var table = new TextTable("NODE", "PROCESS", "VERSION", "VALUE FROM", "OVERRIDES");
        foreach (var process in origin.Processes)
        {
            table.Add(
                process.Node,
                process.Name,
                new Cell(
                    process.Version is null ? "-" : $"{process.Version}",
                    process.Version == origin.Version ? Tone.Plain : Tone.Warn
                ),
                new Cell(process.Layer ?? (process.Version is null ? "(no answer)" : "(not set)"), Tone.Strong),
                string.Join(", ", process.Overrides.DefaultIfEmpty("-"))
            );
        }
        table.Write(terminal);
    }
}
