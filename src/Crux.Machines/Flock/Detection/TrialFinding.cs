namespace Crux.Machines.Flock.Detection;

/// <summary>What a <see cref="Trial"/> says of a member.</summary>
internal enum TrialFinding
{
    /// <summary>Nothing yet.</summary>
    Open,

    /// <summary>Nothing speaks against it.</summary>
    Cleared,

    /// <summary>Most of what is sent to it is lost.</summary>
    Deaf,

    /// <summary>Most of what it sends is lost.</summary>
    Mute,
}
