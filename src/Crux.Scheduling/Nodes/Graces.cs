namespace Crux.Scheduling.Nodes;

/// <summary>How long a node may be away before its instances are placed elsewhere.</summary>
internal static class Graces
{
    /// <summary>For a node that the flock does not see alive. A restart of its daemon takes less.</summary>
    public static readonly TimeSpan Lost = TimeSpan.FromSeconds(10);

    /// <summary>For a node that the flock sees alive: its daemon is probably still starting.</summary>
    public static readonly TimeSpan Member = TimeSpan.FromSeconds(30);

    /// <summary>A machine that is down has no daemon that could be restarting, so it gets none.</summary>
    public static TimeSpan For(Presence presence) =>
        presence switch
        {
            Presence.Member => Member,
            Presence.Gone => Lost,
            _ => TimeSpan.Zero,
        };
}
