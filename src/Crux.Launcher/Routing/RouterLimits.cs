namespace Crux.Launcher.Routing;

/// <summary>The names of the limits in <see cref="Protocol.RouterReport.Drops"/>.</summary>
public static class RouterLimits
{
    public const string Tracking = "tracked-connections",
        LinkQueue = "link-queue";
}
