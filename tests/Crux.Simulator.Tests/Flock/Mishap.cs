namespace Crux.Simulator.Tests.Flock;

/// <summary>What befalls some nodes of a <see cref="TroubledFlock"/>.</summary>
public enum Mishap
{
    Deaf,

    /// <summary>They hear each other, and nobody else.</summary>
    DeafTogether,
    HardOfHearing,
    Mute,

    /// <summary>They are heard by each other, and by nobody else.</summary>
    MuteTogether,
    CutOff,
    Paused,
    Starved,
    Crashed,
}
