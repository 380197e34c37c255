using System.CommandLine;
using Crux.Cli.Info;
using Crux.Cli.Manifests.Formats;
using Crux.Documents;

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
        return new TaughtCommand("set", "Sets values, all in one new version.", Traits.ChangesNamed)
        {
            Arguments = { pairs },
            Options = { options.AllowStop },
            Examples = [("crux manifest set shop4 copies=3 Db:Host=10.0.0.9", "for passwords, use 'crux secret set'")],
        }
            .Signing(options)
            .ForApp(
                terminal,
                options,
                (run, _) => Task.FromResult(ReadPairs(run.Parsed.GetValue(pairs)!)),
                (client, settings) => client.ChangeAsync(body => body.Set(settings))
            );
    }

    public static Command CreateUnset(Terminal terminal, GlobalOptions options)
    {
        var keys = new Argument<string[]>("KEY")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = "The values or secrets to remove",
        };
        return new TaughtCommand(
            "unset",
            "Removes values or secrets. Exit code 1 if one of them does not exist.",
            Traits.ChangesNamed
        )
        {
            Arguments = { keys },
            Examples = [("crux manifest unset shop4 Db:Host", "earlier versions keep it")],
        }
            .Signing(options)
            .ForApp(terminal, options, client => client.ChangeAsync(body =>
                {
                    foreach (var key in client.Run.Parsed.GetValue(keys)!.Distinct(ManifestRules.KeyComparer))
                    {
                        if (!body.Unset(key))
                            throw new Failure(
                                ExitCode.No,
                                $"Nothing was changed: {client.App} has no key '{key}'. See 'crux manifest get {client.App}'."
                            );
                    }
                }));
    }

    public static Command CreateImport(Terminal terminal, GlobalOptions options)
    {
        var file = UnsetVariable.Refuse(
            new Argument<string>("FILE")
            {
                Description =
                    "A JSON, YAML, .env, TOML, INI or .properties file, s3://BUCKET/KEY, or - for standard input",
            }
        );
        var format = new Option<string?>("--format")
        {
            Description = "Default: by the file's name",
        }.AcceptOnlyFromAmong(SettingsFile.ImportFormats);
        var document = new Option<int?>("--document")
        {
            Description = "Which of several YAML documents, from 1",
            HelpName = "N",
        };
        var endpoint = UnsetVariable.Refuse(
            new Option<string?>("--endpoint")
            {
                Description = "The S3 server; also AWS_ENDPOINT_URL. Default: Amazon's",
                HelpName = "URL",
            }
        );
        var replace = new Option<bool>("--replace")
        {
            Description = "Remove the values that the file does not have. Secrets stay",
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Show what would change, and change nothing" };
        return new TaughtCommand(
            "import",
            "Sets all values of a file in one new version, or none.",
            Traits.ChangesNamed
        )
        {
            Arguments = { file },
            Options = { format, document, endpoint, replace, dryRun, options.AllowStop },
            Examples =
            [
                ("crux manifest import shop4 prod.yaml --dry-run", "see the changes first"),
                ("crux manifest import shop4 s3://config/shop.env --replace", "exactly these values"),
            ],
        }
            .Signing(options)
            .ForApp(
                terminal,
                options,
                (run, stop) =>
                    ReadFileAsync(
                        run,
                        run.Parsed.GetValue(file)!,
                        run.Parsed.GetValue(format),
                        run.Parsed.GetValue(document),
                        run.Parsed.GetValue(endpoint),
                        stop
                    ),
                (client, settings) =>
                    client.ChangeAsync(
                        body =>
                        {
                            if (client.Run.Parsed.GetValue(replace))
                                body.Values.Clear();
                            body.Set(settings);
                        },
                        isDryRun: client.Run.Parsed.GetValue(dryRun)
                    )
            );
    }

    public static Command CreateRevert(Terminal terminal, GlobalOptions options)
    {
        var version = new Argument<long?>("VERSION")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "From 'crux manifest history'. Default: the one before the current",
        };
        return new TaughtCommand(
            "revert",
            "Makes a new version with the content of an earlier one, secrets included.",
            Traits.ChangesNamed
        )
        {
            Arguments = { version },
            Options = { options.AllowStop },
            Examples =
            [
                ("crux manifest revert shop4", "undo the last change"),
                ("crux manifest revert shop4 7", "back to version 7"),
            ],
        }
            .Signing(options)
            .ForApp(terminal, options, async client =>
                await client.ChangeAsync(
                    _ => { },
                    source: await client.GetAsync(
                        client.Run.Parsed.GetValue(version) ?? (await client.GetAsync()).Version - 1
                    )
                )
            );
    }

    public static Command CreateDelete(Terminal terminal, GlobalOptions options)
    {
        var force = new Option<bool>("--force") { Description = "Confirm it; only a backup brings the manifest back" };
        return new TaughtCommand("delete", "Deletes a manifest with its history and its secrets.", Traits.ChangesNamed)
        {
            Options = { force },
            Examples = [("crux manifest delete shop3 --force", "after the application is retired")],
        }.ForApp(terminal, options, async client =>
        {
            if (!client.Run.Parsed.GetValue(force))
                throw new Failure(
                    ExitCode.Usage,
                    $"This deletes all versions and secrets of {client.App}, and can't be reverted. Add --force to do it."
                );
            var outcome = await client.Admin.DeleteAsync(new() { App = client.App }, client.Call);
            if (!outcome.Succeeded)
                throw client.Missing;
            client.Run.Answer(
                () => new InfoOutcomeJson(true, outcome.Revision),
                screen => screen.Out.WriteLine($"Deleted the manifest of {client.App}.")
            );
            return ExitCode.Ok;
        });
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

    private static async Task<List<Setting>> ReadFileAsync(
        CommandRun run,
        string path,
        string? format,
        int? document,
        string? endpoint,
        CancellationToken cancellationToken
    )
    {
        var name = TextInput.NameOf(path);
        format ??= SettingsFile.FormatOf(path)
            ?? throw new Failure(
                ExitCode.Usage,
                $"{name} has no known extension. Add --format json, yaml, env, toml, ini or properties."
            );
        if (document is not null && format != "yaml")
            throw new Failure(ExitCode.Usage, "--document is only for YAML.");
        var text = await (
            path.StartsWith(S3Input.Scheme, StringComparison.OrdinalIgnoreCase)
                ? S3Input.ReadAsync(run, path, endpoint, SettingsFile.MaxBytes, cancellationToken)
                : TextInput.ReadAsync(run.Terminal, path, SettingsFile.MaxBytes, cancellationToken)
        );
        try
        {
            var warnings = new List<string>();
            var settings = string.IsNullOrWhiteSpace(text) ? [] : SettingsFile.Read(text, format, warnings, document);
            warnings.ForEach(warning => run.Warn($"{name}, {warning}"));
            // An empty file is more likely a failed step of a script than a wish to remove everything.
            return settings.Count > 0
                ? settings
                : throw new Failure(
                    ExitCode.Refused,
                    $"{name} has no values. Nothing was imported. Check the file and --format."
                );
        }
        catch (SettingsException problem)
        {
            throw new Failure(
                ExitCode.Refused,
                $"{name}, {problem.Message}. Nothing was imported. Correct the file, and import it again."
            );
        }
    }
}
