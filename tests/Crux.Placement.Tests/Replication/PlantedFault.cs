namespace Crux.Placement.Tests.Replication;

/// <summary>A mistake that the simulation makes for the arbiter, to show that it would be found.</summary>
public enum PlantedFault
{
    None,

    /// <summary>A primary gets its permit without a swap.</summary>
    PermitWithoutSwap,

    /// <summary>A primary keeps its permit when it lists its peer as current.</summary>
    PermitKept,

    /// <summary>A copy that was detached or rebooted counts as up to date.</summary>
    ConsistentIsEnough,

    /// <summary>The loser thaws before it kills its instances.</summary>
    ThawBeforeKill,

    /// <summary>A record from a backup is believed.</summary>
    BackupBelieved,
}
