using System.CommandLine;
using Crux.Intent.Snapshots;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary>The options with which an operator overrides an <see cref="Objection"/> to a list.</summary>
internal static class ChangeFlags
{
    public static Option<bool> SwitchVolumes =>
        new(Objection.SwitchVolumes) { Description = "Go on although a service would start on other data than it has" };

    public static Option<bool> RemoveOrphans =>
        new(Objection.RemoveOrphans)
        {
            Description = "Stop the services that the file no longer has, even if they have data",
        };

    public static Option<bool> Pull =>
        new(Objection.Pull) { Description = "Give services with storage the images that their tags name now" };

    /// <summary>Those that the command line has.</summary>
    public static List<string> Of(CommandRun run) =>
        [
            .. run
                .Parsed.CommandResult.Command.Options.OfType<Option<bool>>()
                .Where(option => option.Name is Objection.SwitchVolumes or Objection.RemoveOrphans or Objection.Pull)
                .Where(run.Parsed.GetValue)
                .Select(option => option.Name),
        ];

    /// <summary>The objections of a preview that the command line does not override.</summary>
    public static List<ListObjection> FindStanding(CommandRun run, PreviewReply preview)
    {
        var flags = Of(run);
        return [.. preview.Objections.Where(objection => !flags.Contains(objection.Flag))];
    }
}
