using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Backups;

namespace Crux.Cli.Backups;

/// <summary><c>crux backup restore</c>.</summary>
internal static class SiteRestoreCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var place = new TargetOptions();
        var id = new Option<string?>("--snapshot")
        {
            Description = "Of the site. Default: the newest",
            HelpName = "ID",
        };
        var yes = new Option<bool>("--yes") { Description = "Go on after the plan without asking" };
        var unsigned = new Option<bool>("--accept-unsigned")
        {
            Description = "Also restore operators and rules whose signatures can't be checked",
        };
        var export = new Option<string?>("--export")
        {
            Description = "Only write the store to a new file, for 'crux info restore'",
            HelpName = "FILE",
        };
        var command = new TaughtCommand(
            "restore",
            "Gives a new, sealed flock a whole site from its backups. Needs the root key, and restic.",
            Traits.OnNamedNode
        )
        {
            Arguments = { place.Url },
            Options = { place.Region, id, yes, unsigned, export },
            Examples =
            [
                ("crux backup restore https://s3.example/backups/prod", "shows its plan, and asks"),
                ("crux backup restore https://s3.example/backups/prod --yes", "in a script; repeat it to resume"),
            ],
        };
        command.NeedKey(options);
        command
            .Reads(terminal, options, values => new SiteRecovery(place.Read(values))
            {
                SnapshotId = values.GetNonEmpty(id),
                IsConfirmed = values.Get(yes),
                AcceptsUnsigned = values.Get(unsigned),
                ExportPath = values.GetNonEmpty(export),
            })
            .WithoutNode(when: IsExport)
            .Answers(SiteRestore.ExportAsync, (screen, _, done) => screen.Out.WriteLine(done.Plan[0]), when: IsExport)
            .Answers(SiteRestore.RunAsync, (screen, _, done) =>
                screen.Out.WriteLine(done.Restored ? "The site is restored." : "The site is restored in part.")
            );
        return command;
    }

    private static bool IsExport(SiteRecovery recovery) => recovery.ExportPath is not null;
}
