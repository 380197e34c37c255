namespace Crux.Scheduling.Replication;

/// <summary>DRBD's connection to the other copy.</summary>
public enum LinkState
{
    /// <summary>It does not try to connect, as after a failed handshake.</summary>
    StandAlone,

    Connecting,

    Connected,
}
