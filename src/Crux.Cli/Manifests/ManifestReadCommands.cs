using System.CommandLine;
using Crux.Cli.Info;
using Crux.Cli.Manifests.Formats;
using Crux.Cli.Text;
using Crux.Documents;

namespace Crux.Cli.Manifests;

/// <summary><c>crux manifest get</c>, <c>export</c>, <c>history</c> and <c>list</c>.</summary>
internal static class ManifestReadCommands
{
    public static Command CreateGet(Terminal terminal, GlobalOptions options)
    {
        var key = UnsetVariable.Refuse(
            new Argument<string?>("KEY") { Arity = ArgumentArity.ZeroOrOne, Description = "Default: all keys" }
        );
        var version = VersionOption();
        return new TaughtCommand(
            "get",
            "Prints a manifest, or one value. Exit code 1 if there is none.",
            Traits.OnlyReads
        )
        {
            Arguments = { key },
            Options = { version },
            Examples =
            [
                ("crux manifest get shop4", "values, and the names of secrets"),
                ("crux manifest get shop4 copies", "just the value"),
            ],
        }.ForApp(terminal, options, async client =>
        {
            var manifest = await client.GetAsync(client.Run.Parsed.GetValue(version));
            if (client.Run.Parsed.GetValue(key) is not { } name)
            {
                client.Run.Answer(
                    () => ManifestJson.Of(manifest, client.Node),
                    screen => Print(ManifestJson.Of(manifest, client.Node), screen)
                );
                return ExitCode.Ok;
            }
            var value = manifest.Values.GetValueOrDefault(name)
                ?? throw (
                    manifest.Secrets.ContainsKey(name)
                        ? new Failure(
                            ExitCode.Refused,
                            $"'{name}' is a secret, and crux prints none. 'crux secret set' replaces it."
                        )
                        : new Failure(
                            ExitCode.No,
                            $"{client.App} has no key '{name}'. See 'crux manifest get {client.App}'."
                        )
                );
            client.Run.Answer(
                () => new SettingJson(client.App, manifest.Version, name, value),
                screen =>
                    screen.Out.WriteLine(
                        screen.Width is null || InfoValue.IsPrintable(value) ? value : new Cell(value).Text
                    )
            );
            return ExitCode.Ok;
        });
    }

    public static Command CreateExport(Terminal terminal, GlobalOptions options)
    {
        var format = new Option<string>("--format")
        {
            Description = "The file format",
            DefaultValueFactory = _ => "json",
        }.AcceptOnlyFromAmong(SettingsFile.Formats);
        var version = VersionOption();
        return new TaughtCommand(
            "export",
            "Prints the values as a file that 'crux manifest import' reads. Secrets are left out.",
            Traits.OnlyReads
        )
        {
            Options = { format, version },
            Examples = [("crux manifest export shop4 --format yaml > shop4.yaml", "to edit and import")],
        }.ForApp(terminal, options, async client =>
        {
            var manifest = ManifestJson.Of(await client.GetAsync(client.Run.Parsed.GetValue(version)), client.Node);
            client.Run.Answer(
                () => manifest,
                screen =>
                {
                    screen.Out.Write(SettingsFile.Write(manifest.Values, client.Run.Parsed.GetValue(format)!));
                    if (manifest.Secrets.Count > 0)
                        screen.Error.WriteLine($"Secrets are not exported: {string.Join(", ", manifest.Secrets)}.");
                }
            );
            return ExitCode.Ok;
        });
    }

    public static Command CreateHistory(Terminal terminal, GlobalOptions options) =>
        new TaughtCommand(
            "history",
            $"Shows who changed what in the last {ManifestRules.KeptVersions} versions.",
            Traits.OnlyReads
        )
        {
            Examples = [("crux manifest history shop4", "the newest comes last")],
        }.ForApp(terminal, options, async client =>
        {
            var authority = await client.Node.GetAuthorityAsync(client.Call.CancellationToken);
            var history = await client.GetHistoryAsync() is { Count: > 0 } kept ? kept : throw client.Missing;
            var roster = authority.ProveRoster();
            string SignerOf(Manifest manifest) =>
                manifest.FindProblem(
                    client.Node.Qualify(client.App),
                    $"{authority.Reply.Bloc}/{authority.Reply.Flock}",
                    _ => Machines.Flock.Authority.OperatorRole.Operate
                )
                    is null
                    ? manifest.Signer == authority.Root
                        ? "root"
                        : roster.Find(manifest.Signer)?.Name
                            ?? client.Node.Hordes.Grants[manifest.Signer.ToString()].FirstOrDefault()?.Record.Grant.Name
                            ?? $"{manifest.Signer} (not an operator)"
                    : "(invalid signature)";

            List<ManifestVersionJson> versions =
            [
                .. history.Select(
                    (it, index) =>
                        new ManifestVersionJson(
                            it.Version,
                            Words.At(it.ChangedUnixMs),
                            SignerOf(it),
                            ManifestDiff.Between(history.ElementAtOrDefault(index - 1), it)
                        )
                ),
            ];
            client.Run.Answer(
                () => new ManifestHistoryJson(client.App, versions),
                screen =>
                    versions.ForEach(it =>
                    {
                        screen.Out.WriteLine(
                            $"{new Cell($"version {it.Version}", Tone.Strong).For(screen)}  {it.ChangedAt}  by {it.Operator}"
                        );
                        ManifestDiff.Print(it.Changes, screen);
                    })
            );
            return ExitCode.Ok;
        });

    public static Command CreateList(Terminal terminal, GlobalOptions options) =>
        new TaughtCommand("list", "Lists the applications that have a manifest.", Traits.OnlyReads)
        {
            Examples = [("crux manifest list", "with their versions")],
        }.Connecting(terminal, options, async (run, node, stop) =>
        {
            var (info, call) = (new Store.Wire.Info.InfoClient(node.Invoker), node.Within(stop));
            List<ManifestJson> manifests =
            [
                .. ManifestClient
                    .ManifestsIn(await info.ListAllAsync(ManifestKeys.Current, call))
                    .Select(it => ManifestJson.Of(it, node)),
            ];
            var table = new TextTable("APP", "VERSION", "VALUES", "SECRETS", "CHANGED");
            manifests.ForEach(it =>
                table.Add(
                    new Cell(it.App, Tone.Strong),
                    $"{it.Version}",
                    $"{it.Values.Count}",
                    $"{it.Secrets.Count}",
                    it.ChangedAt
                )
            );
            run.Answer(
                () => new ManifestListJson(manifests),
                manifests.Count > 0
                    ? table.Write
                    : screen => screen.Out.WriteLine("No manifests. 'crux manifest set APP KEY=VALUE' makes one.")
            );
            return ExitCode.Ok;
        });

    private static Option<long?> VersionOption() =>
        new("--at") { Description = "Read this earlier version", HelpName = "VERSION" };

    private static void Print(ManifestJson manifest, Terminal terminal)
    {
        terminal.Out.WriteLine($"{manifest.App}, version {manifest.Version} of {manifest.ChangedAt}");
        var table = new TextTable("KEY", "VALUE");
        foreach (var (key, value) in manifest.Values)
            table.Add(new Cell(key, Tone.Strong), ManifestDiff.Preview(value));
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
}
