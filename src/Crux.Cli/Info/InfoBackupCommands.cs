using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Backups;
using Command = System.CommandLine.Command;

namespace Crux.Cli.Info;

/// <summary><c>crux info backup</c> and <c>restore</c>.</summary>
internal static class InfoBackupCommands
{
    private static readonly TimeSpan TransferLimit = TimeSpan.FromMinutes(10);

    public static Command CreateBackup(Terminal terminal, GlobalOptions options)
    {
        var file = new Argument<string>("FILE") { Description = "The file to write" };
        var salvage = new Option<bool>("--salvage")
        {
            Description = "Without a majority: read the most advanced store node that is left",
        };
        var force = new Option<bool>("--force") { Description = "Replace FILE if it exists" };
        var command = new TaughtCommand(
            "backup",
            "Writes all of the store to a file, at one revision. Secrets stay encrypted."
        )
        {
            Arguments = { file },
            Options = { salvage, force },
            Examples =
            [
                ("crux info backup prod.backup", "while the store runs"),
                ("crux info backup rest.backup --salvage", "after most store nodes are lost"),
            ],
        };
        command
            .Reads(terminal, options, values => new InfoExport(
                values.GetNonEmpty(file)!,
                values.Get(salvage),
                values.Get(force)
            ))
            .Answers(InfoExports.WriteAsync, (screen, export, backup) =>
                screen.Out.WriteLine(
                    $"Wrote {InfoExports.CountOf(backup)} at revision {backup.Revision} to {export.Path}."
                )
            );
        return command;
    }

    public static Command CreateRestore(Terminal terminal, GlobalOptions options)
    {
        var file = new Argument<string>("FILE") { Description = "A file from 'crux info backup'" };
        var force = new Option<bool>("--force")
        {
            Description = "Also if the store still works; what was written since the backup is lost",
        };
        var hold = new Option<bool>("--hold")
        {
            Description = "Stop nothing and run no job until 'crux hold release'. The default",
        };
        var noHold = new Option<bool>("--no-hold")
        {
            Description = "Run the backup's lists and unfinished jobs at once, and stop all else",
        };
        var command = new TaughtCommand(
            "restore",
            "Replaces the store with a backup. Needs the root key, and no store node.",
            Traits.OnNamedNode
        )
        {
            Arguments = { file },
            Options = { force, hold, noHold },
            Examples =
            [
                ("crux info backup rest.backup --salvage", "first, if any store node is left"),
                ("crux info restore rest.backup", "a new store; then see 'crux hold'"),
            ],
        };
        command.NeedKey(options);
        // The operation reports the restore at once, because it then waits for the keepers.
        command
            .Reads(terminal, options, values =>
                values.Get(hold) && values.Get(noHold)
                    ? throw Values.Misuse("--hold and --no-hold exclude each other. Leave one out.")
                    : new InfoReplacement(values.GetNonEmpty(file)!, values.Get(force), !values.Get(noHold))
            )
            .Answers(InfoRestoration.RunAsync, (_, _, _) => { });
        return command;
    }
}
