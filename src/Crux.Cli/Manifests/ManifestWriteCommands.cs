using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Documents;
using Crux.Operations;
using Crux.Operations.Manifests;
using Crux.Operations.Settings;

namespace Crux.Cli.Manifests;

/// <summary><c>crux manifest set</c>, <c>unset</c>, <c>import</c>, <c>revert</c> and <c>delete</c>.</summary>
internal static class ManifestWriteCommands
{
    public static Command CreateSet(Terminal terminal, GlobalOptions options)
    {
        var pairs = new Argument<string[]>("KEY=VALUE")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = "The values to set; the key ends at the first =",
        };
        var app = ManifestCommand.AppArgument();
        var command = new TaughtCommand("set", "Sets values, all in one new version.", Traits.ChangesNamed)
        {
            Arguments = { app, pairs },
            Options = { options.AllowStop },
            Examples = [("crux manifest set shop4 copies=3 Db:Host=10.0.0.9", "for passwords, use 'crux secret set'")],
        };
        command.NeedKey(options);
        command
            .Reads(terminal, options, values => new ManifestValues(values.GetApp(app), ReadPairs(values.Get(pairs)!)))
            .Answers(ManifestWrites.SetAsync, ManifestText.WriteChange);
        return command;
    }

    public static Command CreateUnset(Terminal terminal, GlobalOptions options)
    {
        var keys = new Argument<string[]>("KEY")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = "The values or secrets to remove",
        };
        var app = ManifestCommand.AppArgument();
        var command = new TaughtCommand(
            "unset",
            "Removes values or secrets. Exit code 1 if one of them does not exist.",
            Traits.ChangesNamed
        )
        {
            Arguments = { app, keys },
            Examples = [("crux manifest unset shop4 Db:Host", "earlier versions keep it")],
        };
        command.NeedKey(options);
        command
            .Reads(terminal, options, values => new ManifestKeyRemoval(values.GetApp(app), values.Get(keys)!))
            .Answers(ManifestWrites.UnsetAsync, ManifestText.WriteChange);
        return command;
    }

    public static Command CreateImport(Terminal terminal, GlobalOptions options)
    {
        var file = new Argument<string>("FILE")
        {
            Description = "A JSON, YAML, .env, TOML, INI or .properties file, s3://BUCKET/KEY, or - for standard input",
        };
        var format = new Option<string?>("--format") { Description = "Default: by the file's name" };
        format.CompletionSources.Add(SettingsFile.ImportFormats);
        var document = new Option<int?>("--document")
        {
            Description = "Which of several YAML documents, from 1",
            HelpName = "N",
        };
        var endpoint = new Option<string?>("--endpoint")
        {
            Description = "The S3 server; also AWS_ENDPOINT_URL. Default: Amazon's",
            HelpName = "URL",
        };
        var replace = new Option<bool>("--replace")
        {
            Description = "Remove the values that the file does not have. Secrets stay",
        };
        var plain = new Option<bool>("--plain")
        {
            Description = "Let the role view read the values, even if not all users may read the file",
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Show what would change, and change nothing" };
        var app = ManifestCommand.AppArgument();
        var command = new TaughtCommand(
            "import",
            "Sets all values of a file in one new version, or none. Those of a private file become secrets.",
            Traits.ChangesNamed
        )
        {
            Arguments = { app, file },
            Options = { format, document, endpoint, replace, plain, dryRun, options.AllowStop },
            Examples =
            [
                ("crux manifest import shop4 prod.yaml --dry-run", "see the changes first"),
                ("crux manifest import shop4 s3://config/shop.env --replace", "exactly these values"),
            ],
        };
        command.NeedKey(options);
        command
            .Reads(terminal, options, values => new ManifestImport(values.GetApp(app), values.GetNonEmpty(file)!)
            {
                Format = values.GetChoice(format),
                Document = values.Get(document),
                Endpoint = values.GetNonEmpty(endpoint),
                Replaces = values.Get(replace),
                IsPlain = values.Get(plain),
            })
            .WithoutNode()
            .Answers(ManifestWrites.ImportAsync, ManifestText.WriteChange);
        return command;
    }

    public static Command CreateRevert(Terminal terminal, GlobalOptions options)
    {
        var version = new Argument<long?>("VERSION")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "From 'crux manifest history'. Default: the one before the current",
        };
        var app = ManifestCommand.AppArgument();
        var command = new TaughtCommand(
            "revert",
            "Makes a new version with the content of an earlier one, secrets included.",
            Traits.ChangesNamed
        )
        {
            Arguments = { app, version },
            Options = { options.AllowStop },
            Examples =
            [
                ("crux manifest revert shop4", "undo the last change"),
                ("crux manifest revert shop4 7", "back to version 7"),
            ],
        };
        command.NeedKey(options);
        command
            .Reads(terminal, options, values => new ManifestSelection(values.GetApp(app), values.Get(version)))
            .Answers(ManifestWrites.RevertAsync, ManifestText.WriteChange);
        return command;
    }

    public static Command CreateDelete(Terminal terminal, GlobalOptions options)
    {
        var force = new Option<bool>("--force") { Description = "Confirm it; only a backup brings the manifest back" };
        var app = ManifestCommand.AppArgument();
        var command = new TaughtCommand(
            "delete",
            "Deletes a manifest with its history and its secrets.",
            Traits.ChangesNamed
        )
        {
            Arguments = { app },
            Options = { force },
            Examples = [("crux manifest delete shop3 --force", "after the application is retired")],
        };
        command
            .Reads(terminal, options, values => new ManifestRemoval(values.GetApp(app), values.Get(force)))
            .Answers(ManifestWrites.DeleteAsync, (screen, removal, _) =>
                screen.Out.WriteLine($"Deleted the manifest of {removal.App}.")
            );
        return command;
    }

    private static List<Setting> ReadPairs(string[] pairs)
    {
        List<Setting> settings =
        [
            .. pairs.Select(pair =>
                !pair.StartsWith("--", StringComparison.Ordinal) && pair.Split('=', 2) is [var key, var value]
                    ? new Setting(key, value, 0)
                    : throw new Failure(
                        ExitCode.Usage,
                        $"'{pair}' is not a setting. Write KEY=VALUE, without spaces around the =."
                    )
            ),
        ];
        return
            settings.CountBy(it => it.Key, ManifestRules.KeyComparer).FirstOrDefault(count => count.Value > 1).Key
                is { } twice
            ? throw new Failure(ExitCode.Usage, $"The key '{twice}' is given twice. Keys ignore case.")
            : settings;
    }
}
