using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Files;
using Crux.Operations.Hordes;
using Crux.Operations.Manifests;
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
        var file = new Option<string?>("--file")
        {
            Description = "Read the secret from this file. Default: standard input",
            HelpName = "FILE",
        };
        var app = ManifestCommand.AppArgument();
        var command = new TaughtCommand(
            "set",
            "Encrypts a secret of an application, and stores it with its manifest.",
            Traits.InHorde | Traits.ChangesNamed
        )
        {
            Arguments = { app, key, stray },
            Options = { file },
            Examples =
            [
                ("crux secret set shop4 db-password", "asks for it, or reads a pipe"),
                ("crux secret set shop4 tls-key --file shop.key", "text of up to 32 KiB"),
            ],
        };
        command.NeedKey(options);
        command.Reads(terminal, options, ReadSet).WithoutNode().Replies<ManifestChangeJson>(SetAsync);
        return command;

        SecretEntry ReadSet(Values values)
        {
            var entry = new SecretEntry(
                values.GetApp(app),
                values.Get(key)!,
                values.GetNonEmpty(file) ?? TextInput.StandardInput
            );
            return values.Get(stray) is { Length: > 0 } || entry.Key.Contains('=', StringComparison.Ordinal)
                ? throw Values.Misuse(
                    "Give only APP and KEY. Other users can read a command line, so the secret comes from standard input or --file FILE."
                )
                : entry;
        }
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
        var app = ManifestCommand.AppArgument();
        var command = new TaughtCommand(
            "allow",
            "Lets other services read an application's secrets, or nodes where you start it yourself.",
            Traits.InHorde | Traits.ChangesNamed
        )
        {
            Arguments = { app, nodes },
            Options = { all, services, remove, force },
            Examples =
            [
                ("crux secret allow db1 --service shop1", "for ${secret.db1/KEY} in shop1"),
                ("crux secret allow shop4 node3 node7", "where systemd runs it"),
                ("crux secret allow shop4 --remove --all", "only where a list places it"),
            ],
        };
        command.NeedKey(options);
        command
            .Reads(terminal, options, values => new SecretReaders(
                values.GetApp(app),
                values.Get(nodes) ?? [],
                HordeClient.Split(values.Get(services))
            )
            {
                IsAll = values.Get(all),
                Removes = values.Get(remove),
                IsForced = values.Get(force),
            })
            .Answers(AppSecrets.AllowAsync, ManifestText.WriteChange);
        return command;
    }

    public static Command CreateUnlock(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand(
            "unlock",
            "Gives the voters the keys of all secrets again, after they were lost. Needs the root key."
        )
        {
            Examples = [("crux secret unlock --operator-key prod.operator", "when 'crux doctor' says secrets-locked")],
        };
        command.NeedKey(options);
        command
            .Reads(terminal, options, _ => default(NoRequest))
            .Answers(SecretUnlocking.RunAsync, (screen, _, result) =>
                screen.Out.WriteLine($"Unlocked {result.Unlocked} of {result.Stored} stored secrets.")
            );
        return command;
    }

    private static async Task<int> SetAsync(
        Session session,
        SecretEntry entry,
        IReply reply,
        CancellationToken cancellationToken
    )
    {
        if (entry.Path == TextInput.StandardInput && reply is CommandRun { Terminal.IsTyped: true } run)
            entry = entry with
            {
                Text = await HiddenPrompt.ReadAsync(run.Terminal, "Secret (not shown): ", cancellationToken),
            };

        var outcome = await AppSecrets.SetAsync(session, entry, cancellationToken);
        reply.Answer(() => outcome.Value, screen => ManifestText.WriteChange(screen, entry, outcome.Value));
        return outcome.ExitCode;
    }
}
