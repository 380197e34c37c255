namespace Crux.System.Tests.Guests;

/// <summary>Names a node by what it does when a fault begins.</summary>
internal enum Role
{
    Primary,
    Secondary,

    /// <summary>It has no copy of the volume.</summary>
    Third,

    /// <summary>Of the flock. It is also one of the other three.</summary>
    Leader,
}
