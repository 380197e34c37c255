using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Documents;
using Crux.Operations;
using Crux.Operations.Info;
using Crux.Operations.Manifests;
using Crux.Operations.Settings;

namespace Crux.Cli.Manifests;

/// <summary><c>crux manifest get</c>, <c>export</c>, <c>history</c> and <c>list</c>.</summary>
internal static class ManifestReadCommands
{
    public static Command CreateGet(Terminal terminal, GlobalOptions options)
    {
        var key = new Argument<string?>("KEY") { Arity = ArgumentArity.ZeroOrOne, Description = "Default: all keys" };
        var version = VersionOption();
        var app = ManifestCommand.AppArgument();
        var command = new TaughtCommand(
            "get",
            "Prints a manifest, or one value. Exit code 1 if there is none.",
            Traits.OnlyReads
        )
        {
            Arguments = { app, key },
            Options = { version },
            Examples =
            [
                ("crux manifest get shop4", "values, and the names of secrets"),
                ("crux manifest get shop4 copies", "just the value"),
            ],
        };
        command
            .Reads(terminal, options, values => new ManifestSelection(
                values.GetApp(app),
                values.Get(version),
                values.GetNonEmpty(key)
            ))
            .Answers(
                ManifestReads.GetAsync,
                (screen, _, manifest) => Print(manifest, screen),
                when: it => it.Key is null
            )
            .Answers(ManifestReads.GetValueAsync, (screen, _, setting) => Print(setting.Value, screen));
        return command;
    }

    public static Command CreateExport(Terminal terminal, GlobalOptions options)
    {
        var format = new Option<string>("--format")
        {
            Description = "The file format",
            DefaultValueFactory = _ => "json",
        };
        format.CompletionSources.Add(SettingsFile.Formats);
        var version = VersionOption();
        var app = ManifestCommand.AppArgument();
        var command = new TaughtCommand(
            "export",
            "Prints the values as a file that 'crux manifest import' reads. Secrets are left out.",
            Traits.OnlyReads
        )
        {
            Arguments = { app },
            Options = { format, version },
            Examples = [("crux manifest export shop4 --format yaml > shop4.yaml", "to edit and import")],
        };
        command
            .Reads(terminal, options, values =>
                (
                    Manifest: new ManifestSelection(values.GetApp(app), values.Get(version)),
                    Format: values.GetChoice(format)!
                )
            )
            .Answers(
                (session, export, token) => ManifestReads.GetAsync(session, export.Manifest, token),
                (screen, export, manifest) => Export(manifest, export.Format, screen)
            );
        return command;
    }

    public static Command CreateHistory(Terminal terminal, GlobalOptions options)
    {
        var app = ManifestCommand.AppArgument();
        var command = new TaughtCommand(
            "history",
            $"Shows who changed what in the last {ManifestRules.KeptVersions} versions.",
            Traits.OnlyReads
        )
        {
            Arguments = { app },
            Examples = [("crux manifest history shop4", "the newest comes last")],
        };
        command
            .Reads(terminal, options, values => values.GetApp(app))
            .Answers(ManifestReads.GetHistoryAsync, (screen, _, history) => Print(history, screen));
        return command;
    }

    public static Command CreateList(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("list", "Lists the applications that have a manifest.", Traits.OnlyReads)
        {
            Examples = [("crux manifest list", "with their versions")],
        };
        command
            .Reads(terminal, options, _ => default(NoRequest))
            .Answers(ManifestReads.ListAsync, (screen, _, list) => Print(list, screen));
        return command;
    }

    private static Option<long?> VersionOption() =>
        new("--at") { Description = "Read this earlier version", HelpName = "VERSION" };

    private static void Print(ManifestJson manifest, Terminal terminal)
    {
        terminal.Out.WriteLine($"{manifest.App}, version {manifest.Version} of {manifest.ChangedAt}");
        var table = new TextTable("KEY", "VALUE");
        foreach (var (key, value) in manifest.Values)
            table.Add(new Cell(key, Tone.Strong), ManifestText.Preview(value));
        foreach (var key in manifest.Secrets)
            table.Add(new Cell(key, Tone.Strong), new Cell("(secret)", Tone.Faint));
        table.Write(terminal);
        if (manifest.AllowedNodes.Count > 0)
            terminal.Out.WriteLine(
                new Cell($"Secrets are also allowed on these nodes: {string.Join(", ", manifest.AllowedNodes)}").Text
            );
        if (manifest.AllowedServices.Count > 0)
            terminal.Out.WriteLine(
                $"These services may read the secrets: {string.Join(", ", manifest.AllowedServices)}"
            );
    }

    private static void Print(string value, Terminal terminal) =>
        terminal.Out.WriteLine(terminal.Width is null || InfoValue.IsPrintable(value) ? value : new Cell(value).Text);

    private static void Print(ManifestHistoryJson history, Terminal terminal)
    {
        foreach (var it in history.Versions)
        {
            terminal.Out.WriteLine(
                $"{new Cell($"version {it.Version}", Tone.Strong).For(terminal)}  {it.ChangedAt}  by {it.Operator}"
            );
            ManifestText.Print(it.Changes, terminal);
        }
    }

    private static void Print(ManifestListJson list, Terminal terminal)
    {
        var table = new TextTable("APP", "VERSION", "VALUES", "SECRETS", "CHANGED");
        foreach (var it in list.Manifests)
        {
            table.Add(
                new Cell(it.App, Tone.Strong),
                $"{it.Version}",
                $"{it.Values.Count}",
                $"{it.Secrets.Count}",
                it.ChangedAt
            );
        }

        if (list.Manifests.Count > 0)
            table.Write(terminal);
        else
            terminal.Out.WriteLine("No manifests. 'crux manifest set APP KEY=VALUE' makes one.");
    }

    private static void Export(ManifestJson manifest, string format, Terminal terminal)
    {
        terminal.Out.Write(SettingsFile.Write(manifest.Values, format));
        if (manifest.Secrets.Count > 0)
            terminal.Error.WriteLine($"Secrets are not exported: {string.Join(", ", manifest.Secrets)}.");
    }
}
