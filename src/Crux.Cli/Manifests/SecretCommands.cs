using System.CommandLine;
using Crux.Cli.Files;
using Crux.Cli.Hordes;
using Crux.Cli.Info;
using Crux.Documents;
using Crux.Node.Security;
using Crux.Store.Secrets;
using Crux.Store.Wire;
using Google.Protobuf;
using Command = System.CommandLine.Command;

namespace Crux.Cli.Manifests;

/// <summary><c>crux secret set</c>, <c>allow</c> and <c>unlock</c>.</summary>
internal static class SecretCommands
{
    public static Command CreateSet(Terminal terminal, GlobalOptions options)
    {
        var key = new Argument<string>("KEY") { Description = "The secret's name" };
        // Takes a value that was given by mistake, which the parser's own error would print.
        var stray = new Argument<string[]>("VALUE") { Hidden = true };
        var file = UnsetVariable.Refuse(
            new Option<string?>("--file")
            {
                Description = "Read the secret from this file. Default: standard input",
                HelpName = "FILE",
            }
        );
        return new TaughtCommand(
            "set",
            "Encrypts a secret of an application, and stores it with its manifest.",
            Traits.InHorde | Traits.ChangesNamed
        )
        {
            Arguments = { key, stray },
            Options = { file },
            Examples =
            [
                ("crux secret set shop4 db-password", "asks for it, or reads a pipe"),
                ("crux secret set shop4 tls-key --file shop.key", "text of up to 32 KiB"),
            ],
        }
            .Signing(options)
            .ForApp(
                terminal,
                options,
                (run, stop) =>
                    run.Parsed.GetValue(stray) is { Length: > 0 }
                    || run.Parsed.GetValue(key)!.Contains('=', StringComparison.Ordinal)
                        ? throw new Failure(
                            ExitCode.Usage,
                            "Give only APP and KEY. Other users can read a command line, so the secret comes from standard input or --file FILE."
                        )
                        : ReadAsync(
                            terminal,
                            run.Parsed.GetValue(key)!,
                            run.Parsed.GetValue(file) ?? TextInput.StandardInput,
                            stop
                        ),
                (client, text) => SetAsync(client, client.Run.Parsed.GetValue(key)!, text)
            );
    }

    public static Command CreateAllow(Terminal terminal, GlobalOptions options)
    {
        var nodes = new Argument<string[]>("NODE")
        {
            Arity = ArgumentArity.ZeroOrMore,
            Description = $"Each is {NodeNames.InWords}",
        };
        var all = new Option<bool>("--all") { Description = "Every member, present and future" };
        var remove = new Option<bool>("--remove")
        {
            Description = "Withdraw the permission; with --all, that of every node",
        };
        var services = new Option<string[]>("--service")
        {
            Description = "In place of nodes: services whose lists may read them",
            HelpName = "API,...",
        };
        var force = new Option<bool>("--force")
        {
            Description = "With --service and --remove: even if it still reads them",
        };
        return new TaughtCommand(
            "allow",
            "Lets other services read an application's secrets, or nodes where you start it yourself.",
            Traits.InHorde | Traits.ChangesNamed
        )
        {
            Arguments = { nodes },
            Options = { all, services, remove, force },
            Examples =
            [
                ("crux secret allow db1 --service shop1", "for ${secret.db1/KEY} in shop1"),
                ("crux secret allow shop4 node3 node7", "where systemd runs it"),
                ("crux secret allow shop4 --remove --all", "only where a list places it"),
            ],
        }
            .Signing(options)
            .ForApp(terminal, options, async client =>
            {
                var (named, isAll, removes) = (
                    client.Run.Parsed.GetValue(nodes) ?? [],
                    client.Run.Parsed.GetValue(all),
                    client.Run.Parsed.GetValue(remove)
                );
                var readers = HordeClient.Split(client.Run.Parsed.GetValue(services));
                var isForced = client.Run.Parsed.GetValue(force);
                if (new[] { isAll, named.Length > 0, readers.Length > 0 }.Count(isGiven => isGiven) != 1)
                    throw new Failure(
                        ExitCode.Usage,
                        "Give either nodes or --all, or else --service. 'crux manifest get APP' shows who is allowed."
                    );
                if (isForced && !(removes && readers.Length > 0))
                    throw new Failure(ExitCode.Usage, "--force is only for --service with --remove.");
                if (readers.Length > 0)
                    return await ShareAsync(client, readers, removes, isForced);
                string[] ids = isAll
                    ? [ManifestRules.AllNodes]
                    :
                    [
                        .. (await NodeNames.FindAsync(client.Node, named, client.Call.CancellationToken)).Select(id =>
                            id.ToString()
                        ),
                    ];
                return await client.ChangeAsync(body =>
                {
                    if (removes && !isAll && body.AllowedNodes.Contains(ManifestRules.AllNodes))
                        throw new Failure(
                            ExitCode.Refused,
                            "All nodes are allowed. Withdraw that with --remove --all, then name those that stay."
                        );
                    string[] allowed =
                        !removes ? [.. body.AllowedNodes.Union(ids)]
                        : isAll ? []
                        : [.. body.AllowedNodes.Except(ids)];
                    body.AllowedNodes.Clear();
                    body.AllowedNodes.AddRange(allowed);
                });
            });
    }

    public static Command CreateUnlock(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand(
            "unlock",
            "Gives the voters the keys of all secrets again, after they were lost. Needs the root key."
        )
        {
            Examples = [("crux secret unlock --operator-key prod.operator", "when 'crux doctor' says secrets-locked")],
        }.Signing(options);
        return command.Connecting(terminal, options, async (run, node, stop) =>
        {
            using var root = await InfoCommand.ReadRootKeyAsync(node, run.Parsed.GetValue(options.OperatorKey)!, stop);
            var stored = await new Store.Wire.Info.InfoClient(node.Invoker).ListAllAsync(
                ManifestKeys.Secrets,
                node.WithinElection(stop)
            );
            var result = await UnlockAsync(node, root, stored.Items, stop);
            run.Answer(
                () => result,
                screen => screen.Out.WriteLine($"Unlocked {result.Unlocked} of {result.Stored} stored secrets.")
            );
            run.Warn(WarningOf(result));
            return result.Unlocked == result.Stored ? ExitCode.Ok : ExitCode.No;
        });
    }

    /// <summary>Recovers the keys of the secrets among <paramref name="items"/>, and gives them to the flock.</summary>
    public static async Task<UnlockJson> UnlockAsync(
        NodeConnection node,
        OperatorKey root,
        IEnumerable<Item> items,
        CancellationToken cancellationToken
    )
    {
        var stored = items.Where(item => item.Key.StartsWith(ManifestKeys.Secrets, StringComparison.Ordinal)).ToList();
        var keys = new SecretKeys
        {
            Keys = { stored.Select(item => SecretCodec.RecoverKey(item.Value.Span, root)).OfType<ByteString>() },
        };
        if (keys.Keys.Count > 0)
            await new ManifestAdmin.ManifestAdminClient(node.Invoker).UnlockAsync(
                keys,
                node.WithinElection(cancellationToken)
            );
        return new UnlockJson(stored.Count, keys.Keys.Count);
    }

    public static string WarningOf(UnlockJson result) =>
        result.Unlocked == result.Stored
            ? ""
            : $"{result.Stored - result.Unlocked} of the secrets were not encrypted for this key. Set them again with 'crux secret set'.";

    private static async Task<int> ShareAsync(ManifestClient client, string[] readers, bool removes, bool isForced)
    {
        if (readers.FirstOrDefault(name => !IsApi(name)) is { } other)
            throw new Failure(
                ExitCode.Usage,
                $"'{other}' is not an api of the same horde. Write the name of its 'run' statement, such as shop1."
            );
        var names = readers.Select(client.Node.Qualify).ToList();
        var code = await client.ChangeAsync(
            body =>
                body.SetAllowedServices(
                    removes ? body.AllowedServices.Except(names) : body.AllowedServices.Union(names)
                ),
            isForced: isForced
        );
        if (isForced)
        {
            client.Run.Warn(
                $"Running instances keep the secrets that they have, so set those anew. While a list of {string.Join(" or ", readers)} "
                    + $"reads a secret of {client.App}, no new instance of it starts, also not after a reboot or the loss of a node."
            );
        }
        return code;

        static bool IsApi(string name) =>
            NameRules.Holds(name)
            && !name.Contains("--", StringComparison.Ordinal)
            && !InstanceName.TryParse(name, out _, out _);
    }

    private static async Task<string> ReadAsync(
        Terminal terminal,
        string key,
        string path,
        CancellationToken cancellationToken
    )
    {
        var text = await (
            path == TextInput.StandardInput && terminal.IsTyped
                ? TextInput.PromptAsync(terminal, "Secret (not shown): ", cancellationToken)
                : TextInput.ReadAsync(terminal, path, ManifestRules.MaxValueBytes, cancellationToken)
        );
        // A password loses the line ending that echo or an editor added. Several lines, such as a PEM key, stay as they are.
        if (text.TrimEnd('\r', '\n') is var line && !line.Contains('\n', StringComparison.Ordinal))
            text = line;
        return (text.Length == 0 ? "the secret is empty" : ManifestRules.FindProblem(key, text)) is { } problem
            ? throw new Failure(ExitCode.Refused, $"Nothing was changed: {problem}.")
            : text;
    }

    private static async Task<int> SetAsync(ManifestClient client, string key, string text)
    {
        var root = (await client.Node.GetAuthorityAsync(client.Call.CancellationToken)).Reply.OperatorKey;
        var secret = P256Keys.IsPublicKey(root.Span)
            ? SecretCodec.Seal(client.Node.Qualify(client.App), text, root.Span)
            : throw new Failure(ExitCode.Refused, "The node shows no root key. Ask another node.");
        var wasPlain = false;
        var code = await client.ChangeAsync(
            body =>
            {
                wasPlain = body.Values.Keys.Contains(key, ManifestRules.KeyComparer);
                body.Unset(key);
                body.Secrets[key] = SecretCodec.ReferenceOf(secret);
            },
            [secret]
        );
        if (wasPlain)
            client.Run.Warn(
                $"'{key}' was a plain value, which stays readable in the history and in backups. Use a new value for the secret."
            );
        return code;
    }
}
