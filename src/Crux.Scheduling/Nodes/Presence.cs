namespace Crux.Scheduling.Nodes;

/// <summary>What is known of a node apart from its dean's stream.</summary>
public enum Presence
{
    /// <summary>The flock sees it alive.</summary>
    Member,

    /// <summary>The flock does not, but its machine may be up: its daemon may be restarting.</summary>
    Gone,

    /// <summary>Its machine does not answer either.</summary>
    Down,
}
