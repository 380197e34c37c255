using System.CommandLine;
using Crux.Overlay;
using Crux.Plumbing;

namespace Crux.Daemon.Overlay;

/// <summary><c>fulcrum overlay-info</c>: how a running node finds out that this build can replace it.</summary>
internal static class OverlayInfoCommand
{
    public static Command Create()
    {
        var command = new Command(
            OverlayRules.InfoCommand,
            "Prints the overlay protocol and the version of this build."
        )
        {
            Hidden = true,
        };
        command.SetAction(parsed =>
            parsed.InvocationConfiguration.Output.WriteLine(OverlayRules.InfoPrefix + RunningBuild.Release)
        );
        return command;
    }
}
