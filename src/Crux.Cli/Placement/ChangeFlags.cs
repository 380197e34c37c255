using System.CommandLine;
using Crux.Cli.Running;
using Crux.Intent.Snapshots;
using Crux.Operations.Lists;

namespace Crux.Cli.Placement;

/// <summary>The options with which an operator overrides an <see cref="Objection"/> to a list.</summary>
internal sealed class ChangeFlags
{
    private readonly Option<bool> _switchVolumes = SwitchVolumes,
        _removeOrphans = RemoveOrphans,
        _pull = Pull,
        _olderImage = OlderImage;

    /// <summary>Adds all of them to the command.</summary>
    public ChangeFlags(Command command)
    {
        command.Add(_switchVolumes);
        command.Add(_removeOrphans);
        command.Add(_pull);
        command.Add(_olderImage);
    }

    public static Option<bool> SwitchVolumes =>
        new(Objection.SwitchVolumes) { Description = "Go on although a service would start on other data than it has" };

    public static Option<bool> OlderImage =>
        new(Objection.OlderImage) { Description = "Start an older image on storage that a newer one has had" };

    public static Option<bool> OldSecrets =>
        new(Objection.OldSecrets) { Description = "Bring back secrets that were replaced since" };

    private static Option<bool> RemoveOrphans =>
        new(Objection.RemoveOrphans)
        {
            Description = "Stop the services that the file no longer has, even if they have data",
        };

    private static Option<bool> Pull =>
        new(Objection.Pull) { Description = "Give services with storage the images that their tags name now" };

    public ListOverrides Read(Values values) =>
        new(values.Get(_switchVolumes), values.Get(_removeOrphans), values.Get(_pull))
        {
            OlderImage = values.Get(_olderImage),
        };
}
