namespace Crux.Machines.Flock.Detection;

/// <summary>What a DOUBT says of its subject; the last byte of that message.</summary>
internal enum DoubtForm : byte
{
    /// <summary>Nothing comes of it.</summary>
    Silent = 0,

    /// <summary>It is on trial.</summary>
    Tried = 1,

    /// <summary>It is alarmed on, for most of its answers don't arrive. Said to the subject alone.</summary>
    Mute = 2,

    /// <summary>It was heard after all: the sender takes its alarm back.</summary>
    Retracted = 3,
}
