using System.CommandLine;
using Crux.Cli.Manifests;

namespace Crux.Cli.Backups;

/// <summary><c>crux backup restore</c>.</summary>
internal static class SiteRestoreCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var place = new TargetOptions();
        var id = UnsetVariable.Refuse(
            new Option<string?>("--snapshot") { Description = "Of the site. Default: the newest", HelpName = "ID" }
        );
        var yes = new Option<bool>("--yes") { Description = "Go on after the plan without asking" };
        var unsigned = new Option<bool>("--accept-unsigned")
        {
            Description = "Also restore operators and rules whose signatures can't be checked",
        };
        var export = UnsetVariable.Refuse(
            new Option<string?>("--export")
            {
                Description = "Only write group info to a new file, for 'crux info restore'",
                HelpName = "FILE",
            }
        );
        var command = new TaughtCommand(
            "restore",
            "Gives a new, sealed flock a whole site from its backups. Needs the root key, and restic."
        )
        {
            Arguments = { place.Url },
            Options = { place.Region, id, yes, unsigned, export },
            Examples =
            [
                ("crux backup restore https://s3.example/backups/prod", "shows its plan, and asks"),
                ("crux backup restore https://s3.example/backups/prod --yes", "in a script; repeat it to resume"),
            ],
        }.Signing(options);
        command.SetAction(
            (parsed, token) =>
            {
                var restore = new SiteRestore(
                    new CommandRun(terminal, options, parsed),
                    parsed.GetValue(options.OperatorKey)!,
                    place
                )
                {
                    SnapshotId = parsed.GetValue(id),
                    IsConfirmed = parsed.GetValue(yes),
                    AcceptsUnsigned = parsed.GetValue(unsigned),
                    ExportPath = parsed.GetValue(export),
                };
                return restore.RunAsync(token);
            }
        );
        return command;
    }
}
